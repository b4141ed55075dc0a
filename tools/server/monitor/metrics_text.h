// Writes metrics in the text format of Prometheus.
// Owner: the thread of the HTTP server.
#pragma once

#include <concepts>
#include <string>
#include <string_view>

namespace hayward::core {
struct Report;
}

namespace hayward::tools {

inline constexpr const char* metrics_content_type = "text/plain; version=0.0.4; charset=utf-8";

class MetricsText {
 public:
  // Begins a metric family. `type` is gauge, counter, histogram or untyped. The samples of the family must follow
  // immediately.
  void family(std::string_view name, std::string_view type, std::string_view help);
  // Adds a sample. `labels` has the form name="value",... (see label()). `suffix` is appended to the family's name.
  template <class T>
    requires std::integral<T> || std::floating_point<T>
  void sample(T value, std::string_view labels = {}, std::string_view suffix = {}) {
    if constexpr (std::integral<T>) line(std::to_string(value), labels, suffix);
    else line(format(value), labels, suffix);
  }
  template <class T>
  void gauge(std::string_view name, std::string_view help, T value) {
    family(name, "gauge", help);
    sample(value);
  }
  template <class T>
  void counter(std::string_view name, std::string_view help, T value) {
    family(name, "counter", help);
    sample(value);
  }

  std::string take() { return std::move(text_); }

 private:
  static std::string format(double value);
  void line(std::string_view value, std::string_view labels, std::string_view suffix);

  std::string text_;
  std::string name_;
};

std::string label(std::string_view name, std::string_view value);

struct Status;
// Adds the metrics that dashboards and alerts for Kafka's controllers use, with Kafka's names and meanings.
void add_kafka_metrics(const Status& status, MetricsText& text);
// Adds Hayward's own metrics, and those of the process.
void add_own_metrics(const Status& status, MetricsText& text);
// The parts of those two that need no controller, so that `hayward watch` has them too.
void add_kafka_cluster_metrics(const core::Report& report, MetricsText& text);
void add_own_cluster_metrics(const core::Report& report, MetricsText& text);
void add_process_metrics(const core::Report& report, MetricsText& text);

}  // namespace hayward::tools
