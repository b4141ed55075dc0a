// Generating RSA keys would take most of the time of a test with TLS. So later cases get the keys of earlier ones. Within
// one case, all keys still differ.

package hayward;

import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.ArrayList;
import java.util.List;

public final class KeyPairs {
    private static final List<KeyPair> GENERATED = new ArrayList<>();
    private static Case user;
    private static int used;

    public static synchronized KeyPair next(KeyPairGenerator generator) {
        if (!generator.getAlgorithm().equals("RSA")) return generator.genKeyPair();
        if (user != Case.current) used = 0;
        user = Case.current;
        if (used == GENERATED.size()) GENERATED.add(generator.genKeyPair());
        return GENERATED.get(used++);
    }
}
