package hayward.jmx;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The samples of a text in the format of Prometheus. */
final class Samples {
  private static final Pattern LINE = Pattern.compile("^(\\w+)(\\{.*\\})? (NaN|[-+.e\\d]+)$", Pattern.MULTILINE);
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");

  private final Map<String, List<Sample>> byName = new HashMap<>();

  Samples(String text) {
    for (Matcher line = LINE.matcher(text); line.find();) {
      Sample sample = new Sample(Double.valueOf(line.group(3)));
      for (Matcher label = LABEL.matcher(line.group()); label.find();) {
        sample.labels.put(label.group(1), label.group(2));
      }
      byName.computeIfAbsent(line.group(1), name -> new ArrayList<>()).add(sample);
    }
  }

  /** Finds samples by the parts of an MBean's name, which Prometheus joins with underscores, in lower case. */
  List<Sample> named(String... parts) {
    String name = String.join("_", parts).replace('.', '_').replace('-', '_').toLowerCase(Locale.ROOT);
    return byName.getOrDefault(name, Collections.emptyList());
  }

  static final class Sample {
    final Map<String, String> labels = new HashMap<>();
    final Double value;

    private Sample(Double value) {
      this.value = value;
    }
  }
}
