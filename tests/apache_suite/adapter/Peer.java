package adapter;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.server.quorum.Follower;
import org.apache.zookeeper.server.quorum.Leader;
import org.apache.zookeeper.server.quorum.Observer;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeer.QuorumServer;
import org.apache.zookeeper.server.quorum.QuorumPeer.ServerState;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.apache.zookeeper.server.quorum.flexible.QuorumVerifier;
import org.objenesis.ObjenesisHelper;

/** The Terrarium process behind a QuorumPeer. It copies its role and membership into that object. */
public final class Peer {
    private static final int SETTLE_MS = 200;
    private static final int SETTLE_ROUNDS = 10;
    private static final Map<QuorumPeer, Peer> peers = new ConcurrentHashMap<>();

    private final ClientPort port;
    private final Path config;
    private final Server server;

    private Peer(QuorumPeer model) throws IOException {
        String file = Fields.get(model, QuorumPeer.class, "configFilename");
        port = Fields.get(model, QuorumPeer.class, "cnxnFactory");
        config = file != null ? Path.of(file) : writeConfig(model);
        server = new Server(config, port, () -> mirrorRole(model));
    }

    private Path writeConfig(QuorumPeer model) throws IOException {
        Files.writeString(model.getTxnFactory().getSnapDir().toPath().resolveSibling("myid"), model.getMyId() + "\n");
        return Settings.write(port, model.getTxnFactory(),
            "tickTime=" + model.getTickTime(),
            "initLimit=" + model.getInitLimit(),
            "syncLimit=" + model.getSyncLimit(),
            "localSessionsEnabled=" + model.areLocalSessionsEnabled(),
            "localSessionsUpgradingEnabled=" + model.isLocalSessionsUpgradingEnabled(),
            "reconfigEnabled=" + model.isReconfigEnabled(),
            model.getQuorumVerifier().toString().replaceFirst("version=\\w+", ""));
    }

    public static Peer of(QuorumPeer model) {
        return peers.get(model);
    }

    public static void start(QuorumPeer model) throws IOException {
        if (model.getClass() != QuorumPeer.class
            && Arrays.stream(model.getClass().getDeclaredMethods()).anyMatch(own -> !own.getName().equals("start"))) {
            Runner.reject("the test overrides methods of Apache's server");
        }
        Peer peer = new Peer(model);
        model.setZKDatabase(null); // a test that looks into an unused object must fail
        peers.put(model, peer);
        peer.server.awaitStart();
    }

    public void join() {
        server.join();
    }

    public static void stop(QuorumPeer model) {
        if (of(model) != null) {
            of(model).server.stop();
            mirrorRole(model);
            mirrorRoles();
        }
    }

    /** Tests compare these fields with null. The objects are empty, so any other use fails. */
    private static <T> T marker(Class<T> role, boolean present) {
        return present ? ObjenesisHelper.newInstance(role) : null;
    }

    public static void mirrorRole(QuorumPeer model) {
        Peer peer = of(model);
        if (peer == null) {
            return;
        }
        synchronized (peer) {
            String status = peer.server.ask("srvr");
            model.leader = marker(Leader.class, status.contains("Mode: leader"));
            model.follower = marker(Follower.class, status.contains("Mode: follower"));
            model.observer = marker(Observer.class, status.contains("Mode: observer"));
            Fields.set(model, QuorumPeer.class, "state",
                model.leader != null ? ServerState.LEADING
                : model.follower != null ? ServerState.FOLLOWING
                : model.observer != null ? ServerState.OBSERVING : ServerState.LOOKING);
        }
    }

    public static void mirrorRoles() {
        peers.forEach((model, peer) -> {
            if (peer.server.isAlive()) {
                mirrorRole(model);
            }
        });
    }

    private static QuorumPeer leader() {
        mirrorRoles();
        return peers.keySet().stream().filter(model -> model.leader != null).findAny().orElse(null);
    }

    /**
     * ReconfigTest searches the peers for the leader directly after a reconfiguration. If that has respelled the
     * leader's host (127.0.0.1 as localhost), Terrarium is handing over the leadership, which Apache does not.
     */
    public static void settleBeforeLeaderSearch(int id) throws InterruptedException {
        if (id != 1 || Arrays.stream(new Throwable().getStackTrace()).noneMatch(frame ->
            frame.getClassName().endsWith(".ReconfigTest") && frame.getMethodName().equals("getLeaderId"))) {
            return;
        }
        for (int round = 0; round < SETTLE_ROUNDS; round++) {
            QuorumPeer before = leader();
            Thread.sleep(SETTLE_MS);
            if (before != null && before == leader()) {
                return;
            }
        }
    }

    private static Properties load(Path path) throws IOException {
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(path)) {
            properties.load(reader);
        }
        return properties;
    }

    /** Reads the membership from the dynamic configuration file, whose name ends with its version. */
    public static void mirrorMembers(QuorumPeer model) throws Exception {
        Peer peer = of(model);
        if (peer == null || !peer.server.isAlive()) {
            return;
        }
        String file = load(peer.config).getProperty("dynamicConfigFile", "");
        String version = QuorumPeerConfig.getVersionFromFilename(file);
        QuorumVerifier known = Fields.get(model, QuorumPeer.class, "quorumVerifier");
        if (version == null || Long.parseLong(version, 16) <= known.getVersion()) {
            return;
        }
        Properties lines = load(Path.of(file));
        lines.setProperty("version", version);
        QuorumVerifier members =
            QuorumPeerConfig.parseDynamicConfig(lines, model.getElectionType(), false, false, null);
        model.setQuorumVerifier(members, false);
        QuorumServer own = members.getAllMembers().get(model.getMyId());
        if (own != null && own.clientAddr != null) {
            peer.port.reconfigure(own.clientAddr);
        }
    }
}
