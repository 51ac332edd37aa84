import java.io.File;
import java.lang.reflect.Field;

/** See die.c. */
public final class Die {
    public static void main(String[] words) throws Exception {
        Thread.sleep(2000);
        new File(words[1], "file").mkdir();
        if (words[0].equals("memory")) {
            Class<?> unsafe = Class.forName("sun.misc.Unsafe");
            Field instance = unsafe.getDeclaredField("theUnsafe");
            instance.setAccessible(true);
            unsafe.getMethod("putInt", long.class, int.class).invoke(instance.get(null), 0L, 1);
        }
        if (words[0].equals("error")) {
            throw new IllegalStateException("the reason");
        }
    }
}
