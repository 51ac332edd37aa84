import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.net.BindException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import terrarium.testing.InstanceSpec;
import terrarium.testing.TestingCluster;
import terrarium.testing.TestingServer;

class TestingServerTest {
    private static Stat stat(String hosts) throws Exception {
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(hosts, new RetryNTimes(20, 50))) {
            client.start();
            return client.checkExists().forPath("/a");
        }
    }

    private static void create(String hosts) throws Exception {
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(hosts, new RetryNTimes(20, 50))) {
            client.start();
            client.create().forPath("/a");
        }
    }

    private static CuratorFramework connect(String hosts) {
        CuratorFramework client = CuratorFrameworkFactory.newClient(hosts, new RetryNTimes(20, 50));
        client.start();
        return client;
    }

    private static InstanceSpec spec(File directory, int tickTime, Map<String, Object> custom, String host) {
        return new InstanceSpec(directory, 0, -1, -1, directory == null, -1, tickTime, -1, custom, host);
    }

    private static void assertRefused(String name, InstanceSpec... specs) throws Exception {
        try (TestingCluster cluster = new TestingCluster(specs)) {
            String message = assertThrows(RuntimeException.class, cluster::start).getMessage();
            assertTrue(message.contains(name), message);
        }
    }

    @AfterEach
    void clearProperties() {
        List.of("zookeeper.skipACL", "zookeeper.audit.enable", "terrarium.ignoreProperties")
                .forEach(System::clearProperty);
    }

    @Test
    void aRestartAppliesPropertiesAndKeepsSessions() throws Exception {
        try (TestingServer server = new TestingServer(); CuratorFramework client = connect(server.getConnectString())) {
            client.create().withMode(CreateMode.EPHEMERAL).withACL(ZooDefs.Ids.READ_ACL_UNSAFE).forPath("/a");
            assertThrows(KeeperException.NoAuthException.class, () -> client.setData().forPath("/a"));
            System.setProperty("zookeeper.skipACL", "yes");
            server.restart();
            long owner = client.setData().forPath("/a").getEphemeralOwner();
            assertEquals(client.getZookeeperClient().getZooKeeper().getSessionId(), owner);
        }
    }

    @Test
    void tickTimeAndHostnameApply() throws Exception {
        try (TestingServer server = new TestingServer(spec(null, 2500, null, "127.0.0.2"), true);
                CuratorFramework client = connect(server.getConnectString())) {
            client.checkExists().forPath("/");
            assertEquals(20 * 2500, client.getZookeeperClient().getZooKeeper().getSessionTimeout());
        }
    }

    @Test
    void unsupportedSettingsAreRefusedByName() throws Exception {
        assertRefused("secureClientPort", spec(null, -1, Map.of("secureClientPort", 2281), null));
        assertRefused("tickTime", spec(null, 100, null, null), spec(null, 200, null, null));
        System.setProperty("zookeeper.audit.enable", "true");
        assertRefused("zookeeper.audit.enable", spec(null, -1, null, null));
        System.setProperty("terrarium.ignoreProperties", "other, zookeeper.audit.enable");
        new TestingServer().close();
    }

    @Test
    void theDirectoryKeepsTheData(@TempDir File directory, @TempDir File other) throws Exception {
        try (TestingServer server = new TestingServer(spec(directory, -1, null, null), true)) {
            create(server.getConnectString());
        }
        new TestingServer(0, directory, false).close(); // a server that never started deletes nothing
        File outside = Files.createFile(other.toPath().resolve("kept")).toFile();
        Files.createSymbolicLink(directory.toPath().resolve("link"), other.toPath());
        try (TestingServer server = new TestingServer(0, directory)) {
            assertNotNull(stat(server.getConnectString()));
        }
        assertFalse(directory.exists());
        assertTrue(outside.exists());
    }

    @Test
    void oneServerOfAClusterCannotReloadItsDirectory() throws Exception {
        try (TestingCluster cluster = new TestingCluster(3)) {
            cluster.start();
            InstanceSpec first = cluster.getInstances().iterator().next();
            cluster.killServer(first);
            assertTrue(new File(first.getDataDirectory(), "version-2").delete());
            assertThrows(IllegalStateException.class, () -> cluster.restartServer(first));
        }
    }

    @Test
    void dataSurvivesRestartsButNotClose() throws Exception {
        int port;
        try (TestingServer server = new TestingServer()) {
            port = server.getPort();
            create(server.getConnectString());
            server.restart();
            assertNotNull(stat(server.getConnectString()));
        }
        try (TestingServer server = new TestingServer(port)) {
            assertNull(stat(server.getConnectString()));
        }
    }

    @Test
    void anotherServerTakesOverPortAndDirectory() throws Exception {
        try (TestingServer old = new TestingServer()) {
            create(old.getConnectString());
            assertThrows(BindException.class, () -> new TestingServer(old.getPort(), old.getTempDirectory()));
            old.stop();
            try (TestingServer server = new TestingServer(old.getPort(), old.getTempDirectory())) {
                assertNotNull(stat(server.getConnectString()));
            }
        }
    }

    @Test
    void twoOfThreeServersAreEnough() throws Exception {
        try (TestingCluster cluster = new TestingCluster(3)) {
            cluster.start();
            List<InstanceSpec> specs = new ArrayList<>(cluster.getInstances());
            create(cluster.getConnectString());
            assertTrue(cluster.killServer(specs.get(0)));
            assertNotNull(stat(cluster.getConnectString()));
            assertTrue(cluster.restartServer(specs.get(0)));
            assertTrue(cluster.killServer(specs.get(1)));
            assertNotNull(stat(cluster.getConnectString()));
            assertFalse(cluster.killServer(InstanceSpec.newInstanceSpec()));
            cluster.stop();
            try (TestingCluster two = new TestingCluster(specs.get(1), specs.get(2))) {
                two.start();
                assertNotNull(stat(two.getConnectString()));
            }
        }
    }

    @Test
    void findConnectionInstanceReturnsTheClientsServer() throws Exception {
        try (TestingCluster cluster = new TestingCluster(3)) {
            cluster.start();
            InstanceSpec last = new ArrayList<>(cluster.getInstances()).get(2);
            try (CuratorFramework client =
                    CuratorFrameworkFactory.newClient(last.getConnectString(), new RetryNTimes(20, 50))) {
                client.start();
                client.checkExists().forPath("/");
                assertEquals(last, cluster.findConnectionInstance(client.getZookeeperClient().getZooKeeper()));
            }
        }
    }
}
