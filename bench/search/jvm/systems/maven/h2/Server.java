import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Map;
import org.h2.mvstore.MVStore;

/** A key-value server on MVStore, the storage engine of H2. usage: Server FOLDER */
final class Server {
    private final MVStore store;
    private final Map<String, String> values;

    private Server(String folder) throws IOException {
        store = MVStore.open(folder + "/db");
        values = store.openMap("values");
        // After a kill, a read must not return a write that is not durable yet.
        store.sync();
        try (FileChannel directory = FileChannel.open(Path.of(folder))) {
            directory.force(true);
        }
    }

    private synchronized String execute(String request) {
        try {
            String reply = Kv.apply(values, request);
            if (!Kv.isRead(request)) {
                store.commit();
                store.sync();
            }
            return reply;
        } catch (IllegalStateException e) {
            Kv.halt(e); // the store closes itself after a failed write
            throw e;
        }
    }

    public static void main(String[] arguments) {
        try {
            Kv.serve(new Server(arguments[0])::execute);
        } catch (IOException | RuntimeException e) {
            Kv.halt(e);
        }
    }
}
