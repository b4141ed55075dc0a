"""Random texts for test_security_answers.py. Each function takes a seeded random.Random."""
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"

CHARACTERS = "aabkKsSxZ19 ,=-_.:&]\n\r\v\u0085\u00e4\u00c4\u017f\u212a\u03b1\u0663\u0130\u0131"
CLASSES = r"""a b k S x 1 , = : \. \- \x41 \x{61} \u00e4 \0141 \cJ \t \d \D \w \W \s \S \h \V \pL \p{Lu} \P{Ll} \p{Alpha} \p{Alnum}
    \p{Lower} \P{Upper} \p{Punct} \p{ASCII} \p{IsAlphabetic} \p{IsLatin} \p{sc=Greek} \p{gc=Nd} \p{javaLowerCase} \p{javaWhitespace}
    \p{javaLetterOrDigit} \Qa.\E""".split()
# Java refuses these, although PCRE2 accepts most of them.
FOREIGN = r"\K (?P<n>a) (?#c) (?|a) a{,2} a{ (*ACCEPT) (?R) \p{Greek} \p{Xan} \g1 \E (?<a_b>a) (?J) \x_ \u1_ \o{1} a*** [z-a] (?<1>a)".split()


def some(rng, parts, most):
    return "".join(rng.choices(parts, k=rng.randint(0, most)))


def bracket(rng, depth=0):
    def union():
        return "".join(bracket(rng, depth + 1) if depth < 2 and rng.random() < 0.2
                       else rng.choice([*CLASSES, *["a-z", "A-Z", r"\w-.", "[:alpha:]"] * 4])
                       for _ in range(rng.randint(1, 3)))
    return "[" + some(rng, "^", 1) + rng.choice(["", "", "", "]", "-"]) + union() + rng.choice(["", "", "", "-", f"&&[{union()}]"]) + "]"


def expression(rng, depth=0):
    text = ""
    for _ in range(rng.randint(1, 3)):
        kind = rng.random()
        if kind < 0.2:
            text += rng.choice(r"^ $ \A \z \Z | (?i) (?i) (?iu) (?-i) (?s) (?m) (?d) (?U) (?x) (?<=a) (?<!\w)".split() + [" "])
        elif kind < 0.22:
            text += rng.choice(FOREIGN)
        elif kind < 0.35 and depth < 2:
            text += rng.choice("( (?: (?i: (?= (?! (?>".split()) + expression(rng, depth + 1) + rng.choice([")", ")?"])
        else:
            text += bracket(rng) if kind < 0.6 else rng.choice([*CLASSES, *"......]}"])
            text += rng.choice(["", "", "", "*", "+", "?", "*?", "++", "{2}", "{1,3}"])
    return text


def pattern(rng):
    return expression(rng), some(rng, CHARACTERS, 9)


def subject(rng):
    def rule():
        return (f"RULE:{some(rng, ['^', '(?i)'], 1)}CN=(?<n>{expression(rng)}){rng.choice(['.*', '(.*)$', ''])}/"
                f"{some(rng, ['$1', '$2', '${n}', '@', ' ', 'x'], 3)}/{some(rng, 'LU', 1)}")
    rules = rng.choice([",", ", ", " ,\n "]).join(rng.choice([rule(), rule(), rule(), "DEFAULT", ""]) for _ in range(rng.randint(1, 3)))
    return rules, "CN=" + some(rng, CHARACTERS, 4)


def kerberos(rng):
    def rule():
        parts = [["RULE:["], ["1", "2"] * 8 + ["", "+1", "01", "0"], [":"], ["$1", "$1@$0", "$1-$2", "$2", "$3", "$", "a$01", ""], ["]"],
                 ["", "", "(.*)", "(.*@LAB)", r"(\p{Lower}+)", "([a-z&&[^k]].*)", "((a))", "()"],
                 ["", "s/@.*//", "s/a/b/", "s/a/$0$0/g", "s/(.)(.*)/$2/", "s/.*/x/g", "s/a/$4/", "s///", "s/a"],
                 ["", "", "", "/L", "/U", "L", "/", "/l"]]
        return "".join(map(rng.choice, parts)) if rng.random() < 0.8 else rng.choice(["DEFAULT"] * 5 + ["DEFAULT/L", "default"])
    names = ["alice@LAB", "Kafka/host@LAB", "kafka@LAB", "anna@OTHER", "anna@lab", "a/b/c@LAB", "alice", "a/b", "a@b@LAB", "a/@LAB", "@LAB", "a@"]
    return ", ".join(rule() for _ in range(rng.randint(1, 2))), rng.choice(names)


def jvm_variables(rng, folder):
    """Returns variables that set properties in all ways, and the names of these properties."""
    names = [f"p{number}" for number in range(120)]
    plain = ["a", "=", "\\", "$x", "@"]
    quoted = [*plain, '"b c"', "'d\"e'", '""']

    def options(parts):
        return "".join(f"-D{rng.choice(names)}={rng.randrange(999)}{some(rng, parts, 3)}" + rng.choice([" ", "\n", " \t"]) for _ in range(20))
    variables = {name: options([*plain, '"', "#"]) for name in
                 ("KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS", "KAFKA_JMX_OPTS", "KAFKA_LOG4J_OPTS",
                  "KAFKA_OPTS", "EXTRA_ARGS")}
    variables |= {name: options(quoted) for name in ("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")}
    for name in "KAFKA_OPTS", "JDK_JAVA_OPTIONS":
        (folder / name).write_text(options([*quoted, r'"\t\\\q"', '"x\\\n  y"', '"#"']) + "# -Dp1=comment\n-Dp2='open\n-Dp3\n")
        variables[name] += f"@{folder / name}"
    (folder / "options").write_text(options(quoted))
    variables["EXTRA_ARGS"] += f"-XX:VMOptionsFile={folder}/options"
    return variables, names


def tool_settings(rng):
    logins = [("PLAIN", None), ("PLAIN ", f'{PLAIN} username="a" password="b";'), ("SCRAM-SHA-512", f"{SCRAM} username=c password='d' ;"),
              ("PLAIN", f'{PLAIN} username="${{who}}" password="b";'), ("PLAIN", f"{PLAIN} username=a"), ("PLAIN", ""),
              ("PLAIN", "com.example.Own required;"), ("OAUTHBEARER", f"{OAUTH} unsecuredLoginStringClaim_sub=a;")]
    others = [("process.roles", "broker"), ("ssl.principal.mapping.rules", "wrong"), ("ssl.client.auth", "wrong"), ("ssl.enabled.protocols", ""),
              ("listener.name.client.ssl.keystore.type", "wrong"), ("listener.name.client.plain.sasl.jaas.config", "wrong"),
              ("sasl.server.callback.handler.class", "com.example.Own"), ("principal.builder.class", "com.example.Own"), ("group.id", "g"),
              ("sasl.enabled.mechanisms", "OTHER"), ("request.timeout.ms", "5000"), ("ssl.truststore.password", "p"), ("security.providers", ""),
              ("key.serializer", "com.example.Own"), ("ssl.trustmanager.algorithm", "pkix"), ("connections.max.reauth.ms", "wrong"),
              ("ssl.protocol", "wrong")]
    mechanism, login = rng.choice(logins)
    return {"security.protocol": rng.choice(["PLAINTEXT", "ssl", "SASL_SSL ", "Sasl_Plaintext"] * 3 + ["TLS", ""]), "sasl.mechanism": mechanism,
            **({} if login is None else {"sasl.jaas.config": login}), **dict(rng.sample(others, 2))}
