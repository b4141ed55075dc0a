// Answers questions about TLS, mapping rules and the settings of tools with Kafka's code. answers.py has the format.
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.security.KeyStore;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateFactory;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;

import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.network.ConnectionMode;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.ssl.SslFactory;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;

public class SecurityAnswers {
    private static final Map<String, SSLEngine> ENGINES = new HashMap<>();
    private static final ConfigDef SSL = new ConfigDef().withClientSslSupport()
        .define("ssl.client.auth", ConfigDef.Type.STRING, "none", ConfigDef.Importance.LOW, "");

    private static Properties parse(String file) throws Exception {
        Properties settings = new Properties();
        settings.load(new StringReader(file));
        return settings;
    }

    private static List<?> open(String role, String file, String host) throws Exception {
        SslFactory factory = new SslFactory(role.equals("server") ? ConnectionMode.SERVER : ConnectionMode.CLIENT);
        factory.configure(new AbstractConfig(SSL, parse(file), false).values());
        ENGINES.put(role, factory.createSslEngine(host, 9093));
        ENGINES.get(role).beginHandshake();
        return List.of("ready");
    }

    private static List<?> feed(SSLEngine engine, byte[] bytes) throws Exception {
        ByteBuffer in = ByteBuffer.wrap(bytes), out = ByteBuffer.allocate(1 << 17), text = ByteBuffer.allocate(1 << 15);
        while (true) {
            HandshakeStatus status = engine.getHandshakeStatus();
            if (status == HandshakeStatus.NEED_TASK) engine.getDelegatedTask().run();
            else if (status == HandshakeStatus.NEED_WRAP) engine.wrap(ByteBuffer.allocate(0), out);
            else if (!in.hasRemaining() || engine.unwrap(in, text).bytesConsumed() == 0) break;
        }
        String peer;
        try {
            peer = engine.getSession().getPeerPrincipal().getName();
        } catch (SSLPeerUnverifiedException e) {
            peer = "";
        }
        return List.of(engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING ? "open" : "busy",
            Arrays.copyOf(out.array(), out.position()), peer, engine.getSession().getProtocol());
    }

    // The fields are the file, its type, the password of the keys, and then an alias and a PEM file for each key.
    private static List<?> writeStore(String[] q) throws Exception {
        KeyStore store = KeyStore.getInstance(q[2]);
        store.load(null, null);
        for (int i = 4; i < q.length; i += 2) {
            SslFactory factory = new SslFactory(ConnectionMode.CLIENT);
            factory.configure(SSL.parse(Map.of("ssl.keystore.type", "PEM", "ssl.keystore.location", q[i + 1])));
            KeyStore pem = factory.sslEngineFactory().keystore();
            store.setKeyEntry(q[i], pem.getKey("kafka", null), q[3].toCharArray(), pem.getCertificateChain("kafka"));
        }
        try (FileOutputStream file = new FileOutputStream(q[1])) {
            store.store(file, "secret".toCharArray());
        }
        return List.of("written");
    }

    private static KeyStore trustStore(String file) throws Exception {
        SslFactory factory = new SslFactory(ConnectionMode.CLIENT);
        factory.configure(new AbstractConfig(SSL, parse(file), false).values());
        return factory.sslEngineFactory().truststore();
    }

    private static List<?> trustedSubjects(KeyStore store) throws Exception {
        TreeSet<String> subjects = new TreeSet<>();
        for (String alias : Collections.list(store.aliases())) {
            if (store.getCertificate(alias) instanceof X509Certificate found) subjects.add(found.getSubjectX500Principal().getName());
        }
        return List.of(String.join(" ", subjects));
    }

    private static Collection<?> readLists(String path) throws Exception {
        try (FileInputStream file = new FileInputStream(path)) {
            return CertificateFactory.getInstance("X.509").generateCRLs(file);
        }
    }

    // Checks the first certificate in the file `known` as a trust manager does, with lists from a file.
    private static List<?> validate(String trust, String known, String lists) throws Exception {
        List<Object> all = new ArrayList<>();
        try (FileInputStream file = new FileInputStream(known)) {
            all.addAll(CertificateFactory.getInstance("X.509").generateCertificates(file));
        }
        all.addAll(readLists(lists));
        X509CertSelector target = new X509CertSelector();
        target.setCertificate((X509Certificate) all.get(0));
        PKIXBuilderParameters parameters = new PKIXBuilderParameters(trustStore("ssl.truststore.type=PEM\nssl.truststore.location=" + trust), target);
        parameters.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(all)));
        try {
            CertPathBuilder.getInstance("PKIX").build(parameters);
        } catch (StackOverflowError e) {
            throw new IllegalStateException("the signer of a list depends on its own list");
        }
        return List.of("valid");
    }

    private static List<?> user(Callable<String> mapping) {
        try {
            return List.of("user", mapping.call());
        } catch (Exception e) {
            return List.of("none");
        }
    }

    private static List<?> readToolSettings(String file) throws Exception {
        Properties settings = parse(file);
        settings.put("bootstrap.controllers", "127.0.0.1:9093");  // nothing connects to it
        AdminClientConfig config = new AdminClientConfig(settings);
        ClientUtils.createChannelBuilder(config, Time.SYSTEM, new LogContext()).close();
        String protocol = SecurityProtocol.forName(config.getString("security.protocol")).name;
        Object user = !protocol.startsWith("SASL") ? null
            : JaasContext.loadClientContext(config.values()).configurationEntries().get(0).getOptions().get("username");
        return List.of(protocol, user == null ? "" : user);
    }

    private static List<AppConfigurationEntry> modules(Map<String, ?> settings) {
        return JaasContext.loadServerContext(new ListenerName("CONTROLLER"), "PLAIN", settings).configurationEntries();
    }

    private static List<AppConfigurationEntry> modulesOfFile(String file) {
        if (file.isEmpty()) System.clearProperty("java.security.auth.login.config");
        else System.setProperty("java.security.auth.login.config", file);
        Configuration.setConfiguration(null);  // the next use reads the files again
        return modules(Map.of());
    }

    private static List<?> describe(List<AppConfigurationEntry> modules) {
        List<String> fields = new ArrayList<>(List.of("read"));
        for (AppConfigurationEntry module : modules) {
            fields.add(module.getLoginModuleName());
            module.getOptions().keySet().stream().filter(name -> name != null)
                .sorted((a, b) -> Arrays.compareUnsigned(a.getBytes(UTF_8), b.getBytes(UTF_8)))
                .forEach(name -> fields.add(name + "=" + module.getOptions().get(name)));
        }
        return fields;
    }

    private static List<?> answer(List<byte[]> fields) throws Exception {
        String[] q = fields.stream().map(field -> new String(field, UTF_8)).toArray(String[]::new);
        switch (q[0]) {
            case "open": return open(q[1], q[2], q[3]);
            case "feed": return feed(ENGINES.get(q[1]), fields.get(2));
            case "store": return writeStore(q);
            case "tool": return readToolSettings(q[1]);
            case "jaas setting": return describe(modules(Map.of("plain.sasl.jaas.config", new Password(q[1]))));
            case "jaas file": return describe(modulesOfFile(q[1]));
            case "password":
                return List.of("" + JaasContext.configEntryOption(modulesOfFile(q[1]), "user_" + q[2], PlainLoginModule.class.getName()));
            case "trusted": return trustedSubjects(trustStore(q[1]));
            case "lists": return List.of(readLists(q[1]).size());
            case "validate": return validate(q[1], q[2], q[3]);
            case "pattern":
                Matcher matcher = Pattern.compile(q[1]).matcher(q[2]);
                return List.of(matcher.matches(), matcher.replaceAll("<$0>"));
            case "subject":
                SslPrincipalMapper mapper = SslPrincipalMapper.fromRules(q[1]);
                return user(() -> mapper.getName(q[2]));
            case "kerberos":
                KerberosShortNamer namer = KerberosShortNamer.fromUnparsedRules("LAB", List.of(q[1].trim().split("\\s*,\\s*")));
                return user(() -> namer.shortName(KerberosName.parse(q[2])));
            default: return List.of(System.getProperty(q[1], "not set"));
        }
    }

    public static void main(String[] args) throws Exception {
        PrintStream answers = System.out;
        System.setOut(System.err);  // Kafka's log must not get between the answers
        BufferedReader questions = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = questions.readLine()) != null;) {
            List<?> fields;
            try {
                fields = answer(Arrays.stream(line.split(",", -1)).map(Base64.getDecoder()::decode).toList());
            } catch (Exception e) {
                fields = List.of("refused", e + " " + e.getCause());
            }
            StringBuilder text = new StringBuilder();
            for (Object field : fields) {
                text.append(Base64.getEncoder().encodeToString(field instanceof byte[] bytes ? bytes : field.toString().getBytes(UTF_8)));
                text.append(',');
            }
            answers.println(text);
        }
    }
}
