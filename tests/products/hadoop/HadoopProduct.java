import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.ha.ActiveStandbyElector;
import org.apache.hadoop.util.ZKUtil;
import org.apache.zookeeper.ZooKeeper;

/**
 * Three candidates with Hadoop's ActiveStandbyElector, the class that elects the active NameNode and ResourceManager.
 * The load makes the active candidate resign, again and again. Arguments: ZooKeeper's addresses, and the znodes' ACL.
 */
public final class HadoopProduct extends Product {
    private static final String PARENT = "/hadoop-ha/cluster";
    private static final int SESSION_TIMEOUT_MS = 20000;
    private static final int RETRIES = 30;

    // The callbacks change these fields while they hold the lock of this object.
    private final List<String> violations = new ArrayList<>();
    private Candidate active;
    private Candidate toBeFenced;

    private final List<Candidate> candidates = new ArrayList<>();
    private String addresses;

    /** Like a NameNode, a candidate stays active while it is disconnected. */
    private final class Candidate implements ActiveStandbyElector.ActiveStandbyElectorCallback {
        final String name;
        final ActiveStandbyElector elector;

        Candidate(String name, String acl) throws Exception {
            this.name = name;
            elector = new ActiveStandbyElector(addresses, SESSION_TIMEOUT_MS, PARENT, ZKUtil.parseACLs(acl), List.of(), this, RETRIES, null);
        }

        void join() {
            elector.joinElection(name.getBytes(UTF_8));
        }

        @Override
        public void becomeActive() {
            synchronized (HadoopProduct.this) {
                if (active != null && active != this) {
                    violations.add(name + " became active while " + active.name + " was active");
                }
                if (toBeFenced != null && toBeFenced != this) {
                    violations.add(name + " became active before " + toBeFenced.name + " was fenced");
                }
                active = this;
                toBeFenced = null;
            }
        }

        @Override
        public void becomeStandby() {
            synchronized (HadoopProduct.this) {
                if (active == this) {
                    violations.add(name + " lost its lock although it did not resign");
                    active = null;
                }
            }
        }

        @Override
        public void fenceOldActive(byte[] oldName) {
            synchronized (HadoopProduct.this) {
                if (toBeFenced != null && toBeFenced.name.equals(new String(oldName, UTF_8))) {
                    toBeFenced = null;
                }
            }
        }

        @Override
        public void enterNeutralMode() {
        }

        @Override
        public void notifyFatalError(String message) {
            synchronized (HadoopProduct.this) {
                violations.add(name + " reported a fatal error: " + message);
            }
        }
    }

    public static void main(String[] arguments) {
        new HadoopProduct().serve(arguments);
    }

    private Candidate awaitActive() {
        for (;; pause(10)) {
            synchronized (this) {
                if (active != null) {
                    return active;
                }
            }
        }
    }

    /** Every other resignation leaves the candidate's name in a znode, as a crash does. Its successor must fence it. */
    private void failOver(int number) {
        boolean needsFencing = number % 2 == 0;
        Candidate old = awaitActive();
        synchronized (this) {
            active = null;
            toBeFenced = needsFencing ? old : null;
        }
        old.elector.quitElection(needsFencing);
        awaitActive();
        old.join();
    }

    @Override
    void start(String[] arguments) throws Exception {
        addresses = arguments[0];
        for (String name : List.of("first", "second", "third")) {
            candidates.add(new Candidate(name, arguments[1]));
        }
        candidates.get(0).elector.ensureParentZNode();
        candidates.forEach(Candidate::join);
        new Load("failovers", 300, this::failOver);
    }

    @Override
    List<String> check() throws Exception {
        Candidate last = awaitActive();
        String holder = new String(last.elector.getActiveData(), UTF_8);
        synchronized (this) {
            if (!holder.equals(last.name)) {
                violations.add(last.name + " is active, but " + holder + " holds the lock");
            }
            return new ArrayList<>(violations);
        }
    }

    @Override
    void deleteZnode() throws Exception {
        ZooKeeper client = new ZooKeeper(addresses, SESSION_TIMEOUT_MS, event -> { });
        for (boolean noticed = false; !noticed;) {
            // The active candidate may win the lock back before another one notices, so repeat until one does.
            if (client.exists(PARENT + "/ActiveStandbyElectorLock", false) != null) {
                client.delete(PARENT + "/ActiveStandbyElectorLock", -1);
            }
            pause(1000);
            synchronized (this) {
                noticed = !violations.isEmpty();
            }
        }
        client.close();
    }
}
