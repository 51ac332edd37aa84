/** The JVM turns each access to null into a SIGSEGV and an exception. The last one ends the program. */
public final class Nulls {
    private static int[] nothing;

    public static void main(String[] words) throws Exception {
        // Only the first start fails, because a crash loop would be reported.
        Thread.sleep(new java.io.File(words[0], "started").createNewFile() ? 2000 : 9999000);
        for (int i = 0; i < 100; i++) {
            try {
                nothing[0]++;
            } catch (NullPointerException expected) {
                System.out.println("caught");
            }
        }
        nothing[0]++;
    }
}
