import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.*;
import java.util.concurrent.*;
import org.apache.bookkeeper.client.*;
import org.apache.bookkeeper.conf.ClientConfiguration;

/** A set in ledgers. Each client appends to its own, and a read fences and recovers all. usage: Client HOSTS */
public class Client {
    static final int INDEFINITE = 13; // Maelstrom's error code
    static final byte[] PASSWORD = {};
    static BookKeeper keeper;
    static LedgerHandle own;

    static Map<String, Object> add(String element) throws Exception {
        LedgerHandle ledger = own != null ? own : keeper.createLedger(2, 2, 2, BookKeeper.DigestType.CRC32, PASSWORD);
        own = null; // after an error, the next element needs a new ledger
        ledger.addEntry(element.getBytes());
        own = ledger;
        return Map.of("type", "add_ok");
    }

    static Map<String, Object> read() throws Exception {
        var elements = new ArrayList<Long>();
        own = null;
        for (long id : new BookKeeperAdmin(keeper).listLedgers()) {
            try (LedgerHandle ledger = keeper.openLedger(id, BookKeeper.DigestType.CRC32, PASSWORD)) {
                if (ledger.getLastAddConfirmed() >= 0) {
                    for (var entry : Collections.list(ledger.readEntries(0, ledger.getLastAddConfirmed()))) {
                        elements.add(Long.valueOf(new String(entry.getEntry())));
                    }
                }
            }
        }
        return Map.of("type", "read_ok", "value", elements);
    }

    public static void main(String[] words) throws Exception {
        var json = new ObjectMapper();
        var worker = Executors.newSingleThreadExecutor();
        var settings = new ClientConfiguration()
                .setMetadataServiceUri("zk+hierarchical://" + words[0].replace(',', ';') + "/ledgers");
        for (var in = new Scanner(System.in); in.hasNextLine();) {
            var request = json.readTree(in.nextLine()).get("body");
            var reply = new HashMap<String, Object>(Map.of("in_reply_to", request.get("msg_id")));
            var result = worker.submit(() -> {
                keeper = keeper != null ? keeper : new BookKeeper(settings);
                return request.has("element") ? add(request.get("element").asText()) : read();
            });
            try {
                reply.putAll(result.get(request.get("timeout_ms").asLong(), TimeUnit.MILLISECONDS));
            } catch (ExecutionException | TimeoutException error) {
                result.cancel(true);
                reply.putAll(Map.of("type", "error", "code", INDEFINITE, "text", error.toString()));
            }
            System.out.println(json.writeValueAsString(Map.of("body", reply)));
        }
    }
}
