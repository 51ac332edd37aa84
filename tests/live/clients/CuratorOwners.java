/* Idle Curator clients that each own an ephemeral node. usage: java CuratorOwners HOSTS COUNT TIMEOUT_S...
 *
 * It starts COUNT owners for each timeout, and prints "ready". At the end of its input, it prints one line for each timeout,
 * with the number of owners that have lost their session or their node. */
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.CreateMode;

public class CuratorOwners {
    private static final int START_MS = 6000; // spreads the pings of the owners over time

    private final int timeoutS;
    private final CuratorFramework client;
    private final String path;
    private volatile boolean lost;

    private CuratorOwners(String hosts, int timeoutS) throws Exception {
        this.timeoutS = timeoutS;
        client = CuratorFrameworkFactory.newClient(hosts, timeoutS * 1000, timeoutS * 1000, new RetryForever(100));
        client.getConnectionStateListenable().addListener((unused, state) -> lost |= state == ConnectionState.LOST);
        client.start();
        path = client.create().withMode(CreateMode.EPHEMERAL_SEQUENTIAL).forPath("/owner");
    }

    public static void main(String[] arguments) throws Exception {
        int count = Integer.parseInt(arguments[1]);
        List<CuratorOwners> owners = new ArrayList<>();
        for (int round = 0; round < count; round++) {
            for (int i = 2; i < arguments.length; i++) {
                owners.add(new CuratorOwners(arguments[0], Integer.parseInt(arguments[i])));
            }
            Thread.sleep(START_MS / count);
        }
        System.out.println("ready");
        System.in.readAllBytes();
        Map<Integer, Integer> losses = new TreeMap<>();
        for (CuratorOwners owner : owners) {
            boolean gone = owner.lost || owner.client.checkExists().forPath(owner.path) == null;
            losses.merge(owner.timeoutS, gone ? 1 : 0, Integer::sum);
        }
        losses.forEach((timeout, number) -> System.out.println(timeout + " " + number));
        System.exit(0);
    }
}
