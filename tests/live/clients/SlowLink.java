import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** The Java client of slow_link.py. usage: SlowLink HOST:PORT READS */
public class SlowLink {
    public static void main(String[] arguments) throws Exception {
        int reads = Integer.parseInt(arguments[1]);
        AtomicInteger replies = new AtomicInteger();
        AtomicInteger changes = new AtomicInteger();
        CountDownLatch done = new CountDownLatch(reads);
        ZooKeeper zk = new ZooKeeper(arguments[0], 6000, event -> {
            if (event.getState() != KeeperState.SyncConnected) {
                changes.incrementAndGet();
            }
        });

        zk.create("/java", new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
        for (int i = 0; i < reads; i++) {
            zk.getData("/data", false, (code, path, context, data, stat) -> {
                replies.addAndGet(code == 0 ? 1 : 0);
                done.countDown();
            }, null);
        }
        done.await();
        Thread.sleep(1000);
        System.out.println(replies + " " + changes);
        System.exit(0);
    }
}
