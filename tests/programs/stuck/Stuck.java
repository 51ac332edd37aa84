import java.io.File;
import java.net.ServerSocket;

/** A server whose two threads deadlock after a restart. usage: Stuck DATA */
public class Stuck {
    static synchronized void compact() {
    }

    static synchronized void replay() throws InterruptedException {
        Thread thread = new Thread(Stuck::compact, "compactor");
        thread.start();
        thread.join();
    }

    public static void main(String[] words) throws Exception {
        if (!new File(words[0], "began").mkdir()) {
            replay();
        }
        new ServerSocket(7000).accept();
    }
}
