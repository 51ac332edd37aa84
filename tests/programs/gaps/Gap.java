import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;

/** The modes call and safe of gap.c. */
public final class Gap {
    private static volatile int counter;

    private static void add(Object mutex) {
        try {
            Pipe pipe = Pipe.open();
            for (int i = 0; i < 100; i++) {
                Thread.sleep(1 + (long) (Math.random() * 40));
                synchronized (mutex) {
                    int seen = counter;
                    pipe.sink().write(ByteBuffer.allocate(1));
                    if (counter != seen) {
                        System.out.println("LOST");
                    }
                    counter = seen + 1;
                }
            }
            Thread.sleep(3600000);
        } catch (IOException | InterruptedException error) {
            throw new IllegalStateException(error);
        }
    }

    public static void main(String[] words) {
        Object one = new Object();
        System.out.println("adding");
        new Thread(() -> add(one)).start();
        add(words[0].equals("safe") ? one : new Object());
    }
}
