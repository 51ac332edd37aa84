import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.server.EmbeddedServer;
import org.apache.bookkeeper.server.conf.BookieConfiguration;

/**
 * Bookies and two clients. One load writes and closes ledgers. In the other, the second client recovers an open ledger,
 * which must fence its writer. Arguments: ZooKeeper's addresses, a directory, and a port for each bookie.
 */
public final class BookKeeperProduct extends Product {
    private static final byte[] PASSWORD = {};
    private static final int ENTRIES = 5;
    private final Map<Long, String> closed = new ConcurrentHashMap<>(); // The name is the prefix of the ledger's entries.
    private final List<String> seenUnderLoad = new CopyOnWriteArrayList<>();
    private ClientConfiguration client;
    private BookKeeper writer;
    private BookKeeper successor;

    public static void main(String[] arguments) {
        new BookKeeperProduct().serve(arguments);
    }

    private static ServerConfiguration bookie(String uri, String directory, int port) {
        ServerConfiguration settings = new ServerConfiguration();
        settings.setMetadataServiceUri(uri);
        settings.setZkTimeout(30000);
        settings.setAllowLoopback(true).setListeningInterface("lo").setAdvertisedAddress("127.0.0.1").setBookiePort(port);
        settings.setJournalDirName(new File(directory, port + "/journal").getPath());
        settings.setLedgerDirNames(new String[] {new File(directory, port + "/ledgers").getPath()});
        settings.setDiskUsageThreshold(0.999f).setDiskUsageWarnThreshold(0.999f);
        settings.setProperty("journalPreAllocSizeMB", 1);
        settings.setProperty("skipListSizeLimit", 1 << 20);
        return settings;
    }

    private LedgerHandle write(String name) throws Exception {
        LedgerHandle ledger = writer.createLedger(3, 2, 2, DigestType.CRC32, PASSWORD);
        for (int entry = 0; entry < ENTRIES; entry++) {
            ledger.addEntry((name + " " + entry).getBytes(UTF_8));
        }
        return ledger;
    }

    private void recordClosed(LedgerHandle ledger, String name) {
        if (closed.put(ledger.getId(), name) != null) {
            seenUnderLoad.add("two ledgers have the id " + ledger.getId());
        }
    }

    private void writeAndClose(int number) throws Exception {
        LedgerHandle ledger = write("closed " + number);
        ledger.close();
        recordClosed(ledger, "closed " + number);
    }

    private void writeAndRecover(int number) throws Exception {
        LedgerHandle ledger = write("recovered " + number);
        successor.openLedger(ledger.getId(), DigestType.CRC32, PASSWORD).close();
        recordClosed(ledger, "recovered " + number);
        try {
            ledger.addEntry("too late".getBytes(UTF_8));
            seenUnderLoad.add("ledger " + ledger.getId() + " accepted an entry after its recovery");
        } catch (BKException.BKLedgerFencedException expected) {
            return;
        }
    }

    @Override
    void start(String[] arguments) throws Exception {
        String uri = "zk+hierarchical://" + arguments[0].replace(',', ';') + "/ledgers";
        for (int i = 2; i < arguments.length; i++) {
            ServerConfiguration settings = bookie(uri, arguments[1], Integer.parseInt(arguments[i]));
            if (i == 2 && !BookKeeperAdmin.initNewCluster(settings)) {
                throw new IllegalStateException("BookKeeper could not create its metadata");
            }
            EmbeddedServer.builder(new BookieConfiguration(settings)).build().getLifecycleComponentStack().start();
        }
        // After a lost connection, the client waits one session timeout before it repeats a request to ZooKeeper.
        client = new ClientConfiguration().setZkTimeout(10000).setAddEntryTimeout(60).setReadEntryTimeout(60);
        client.setMetadataServiceUri(uri);
        writer = new BookKeeper(client);
        successor = new BookKeeper(client);
        new Load("closed ledgers", 50, this::writeAndClose);
        new Load("recovered ledgers", 200, this::writeAndRecover);
    }

    /** Opens the ledger without recovery, so that only the metadata in ZooKeeper can say that it is closed. */
    private static boolean isIntact(BookKeeper reader, long id, String name) throws Exception {
        try (LedgerHandle ledger = reader.openLedgerNoRecovery(id, DigestType.CRC32, PASSWORD)) {
            return ledger.isClosed() && ledger.getLastAddConfirmed() == ENTRIES - 1
                && Collections.list(ledger.readEntries(0, ENTRIES - 1)).stream().map(entry -> new String(entry.getEntry(), UTF_8))
                    .toList().equals(IntStream.range(0, ENTRIES).mapToObj(entry -> name + " " + entry).toList());
        } catch (BKException.BKNoSuchLedgerExistsOnMetadataServerException e) {
            return false;
        }
    }

    @Override
    List<String> check() throws Exception {
        List<String> violations = new ArrayList<>(seenUnderLoad);
        BookKeeper reader = new BookKeeper(client);
        for (Map.Entry<Long, String> ledger : closed.entrySet()) {
            if (!isIntact(reader, ledger.getKey(), ledger.getValue())) {
                violations.add("ledger " + ledger.getKey() + " is lost or has changed");
            }
        }
        reader.close();
        return violations;
    }

    @Override
    void deleteZnode() throws Exception {
        writer.deleteLedger(Collections.min(closed.keySet()));
    }
}
