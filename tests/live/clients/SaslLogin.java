import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;

/**
 * Apache's Java client for sasl_clients.py. Each input line is one session: ADDRESS SECTION SERVICE PATH... The section
 * "anonymous" means no login. The output line has the format that help_sasl_clients.py describes.
 */
public class SaslLogin {
    interface Request {
        void send() throws KeeperException, InterruptedException;
    }

    static boolean isAllowed(Request request) throws KeeperException, InterruptedException {
        try {
            request.send();
            return true;
        } catch (KeeperException.NoAuthException e) {
            return false;
        }
    }

    static String identity(ZooKeeper client) throws KeeperException, InterruptedException {
        try {
            String path = client.create("/mine", new byte[0], ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT_SEQUENTIAL);
            List<String> ids = new ArrayList<>();
            client.getACL(path, null).forEach(acl -> ids.add(acl.getId().getScheme() + ":" + acl.getId().getId()));
            return String.join(",", ids);
        } catch (KeeperException.InvalidACLException e) {
            return "anonymous";
        }
    }

    static String session(List<String> words) throws Exception {
        ZKClientConfig config = new ZKClientConfig();
        config.setProperty("zookeeper.sasl.client", String.valueOf(!words.get(1).equals("anonymous")));
        config.setProperty("zookeeper.sasl.clientconfig", words.get(1));
        config.setProperty("zookeeper.sasl.client.username", words.get(2));
        CountDownLatch connected = new CountDownLatch(1);
        try (ZooKeeper client = new ZooKeeper(words.get(0), 40000, event -> {
            if (event.getState() == KeeperState.SyncConnected) {
                connected.countDown();
            }
        }, config)) {
            connected.await();
            StringBuilder result = new StringBuilder(identity(client));
            for (String path : words.subList(3, words.size())) {
                boolean reads = isAllowed(() -> client.getData(path, false, null));
                boolean writes = isAllowed(() -> client.setData(path, new byte[0], -1));
                result.append(reads || writes ? " " + path : "").append(reads == writes ? "" : "(partly)");
            }
            return result.toString();
        } catch (KeeperException e) {
            switch (e.code()) {
            case AUTHFAILED:
            case SESSIONCLOSEDREQUIRESASLAUTH:
            case CONNECTIONLOSS: // The server closes the connection, which the client may notice first.
                return "refused";
            default:
                return "error " + e.code();
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            System.out.println(session(List.of(line.split(" "))));
        }
    }
}
