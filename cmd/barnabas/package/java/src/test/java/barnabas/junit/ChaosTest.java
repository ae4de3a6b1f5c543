package barnabas.junit;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** Tests Chaos with the README's buggy service, whose binary BILLING names. */
class ChaosTest {
    private static final Chaos CHAOS = Chaos.with("--input=orders", "--output=invoices", "--reruns=0", "--report=none");

    public static void main(String[] arguments) {
        System.out.println("started with " + arguments[0]);
    }

    @Test
    void aViolationBeginsWithItsCause() {
        String message = assertThrows(AssertionError.class, () -> CHAOS.run(System.getenv("BILLING"))).getMessage();
        assertTrue(message.lines().findFirst().orElseThrow().contains("Commit after the writes"), message);
    }

    @Test
    void aMainClassThatExitsIsNoViolation() {
        ClusterTest.assertFails("started with two words", () -> CHAOS.run(ChaosTest.class, "two words"));
    }
}
