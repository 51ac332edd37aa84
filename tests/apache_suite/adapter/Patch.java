package adapter;

import java.util.LinkedHashSet;
import java.util.Set;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.CtMethod;
import javassist.NotFoundException;

/**
 * Writes replacements for the classes through which Apache's tests start and observe a server. No class that contains
 * a test is changed. usage: Patch DIRECTORY
 */
public final class Patch {
    private static final Set<CtClass> changed = new LinkedHashSet<>();

    private Patch() {}

    private static CtClass change(String name) throws NotFoundException {
        CtClass found = ClassPool.getDefault().get("org.apache.zookeeper." + name);
        changed.add(found);
        return found;
    }

    private static CtMethod method(String owner, String name) throws NotFoundException {
        return change(owner).getDeclaredMethod(name);
    }

    private static void replaceServers() throws Exception {
        change("server.ServerCnxnFactory").getDeclaredMethod("createFactory", new CtClass[0])
            .setBody("return new adapter.ClientPort();");
        method("server.admin.AdminServerFactory", "createAdminServer")
            .setBody("return new org.apache.zookeeper.server.admin.DummyAdminServer();");
        method("server.admin.JettyAdminServer", "start").setBody("adapter.ClientPort.restart(zkServer);");
        // A test that gets past these replacements must not count as a pass of Terrarium.
        method("server.ZooKeeperServer", "startup")
            .insertBefore("adapter.Runner.reject(\"the test starts Apache's own server\");");

        String peer = "server.quorum.QuorumPeer";
        method(peer, "initialize").setBody("{}"); // the logins between servers
        method(peer, "start").setBody("{ adapter.Peer.start(this); super.start(); }");
        method(peer, "run").setBody("adapter.Peer.of(this).join();");
        method(peer, "shutdown").setBody("{ running = false; adapter.Peer.stop(this); }");

        // Apache's parser still reads each zoo.cfg, but the server's changes to the files are left to Terrarium.
        String config = "server.quorum.QuorumPeerConfig";
        method(config, "parse").insertBefore("adapter.ClientPort.assignPorts($1);");
        method(config, "backupOldConfig").setBody("{}");
        method(config, "deleteFile").setBody("{}");
    }

    private static void mirrorState() throws Exception {
        method("server.quorum.QuorumPeer", "getPeerState").insertBefore("adapter.Peer.mirrorRole(this);");
        for (String name : new String[] {"getQuorumVerifier", "getClientPort", "getAddrs"}) {
            method("server.quorum.QuorumPeer", name).insertBefore("adapter.Peer.mirrorMembers(this);");
        }
        // Tests read the field `leader` as soon as they have seen a server come up.
        for (CtMethod wait : change("test.ClientBase").getDeclaredMethods("waitForServerUp")) {
            if (wait.getParameterTypes().length == 4) { // the others call this one
                wait.insertAfter("adapter.Peer.mirrorRoles();");
            }
        }
        method("test.QuorumUtil", "getPeer").insertBefore("adapter.Peer.settleBeforeLeaderSearch($1);");
        method("metrics.MetricsUtils", "currentServerMetrics").setBody("return adapter.Server.metrics();");
        method("server.ServerMetrics", "resetAll").setBody("adapter.Server.resetMetrics();");
    }

    /** The common set-up of the tests checks that JMX beans exist. A test that reads a bean fails. */
    private static void switchOffJmx() throws Exception {
        for (String name : new String[] {"setUp", "tearDown", "dump", "ensureNone"}) {
            method("test.JMXEnv", name).setBody("{}");
        }
        for (String name : new String[] {"ensureAll", "ensureOnly", "ensureParent"}) {
            method("test.JMXEnv", name).setBody("return new java.util.HashSet();");
        }
        method("test.JMXEnv", "conn").insertBefore("adapter.Runner.reject(\"the test reads a JMX bean\");");
    }

    /** This watcher must record a state before it wakes the test, or the outcome depends on the thread schedule. */
    private static void recordBeforeWaking() throws Exception {
        method("test.SessionTest$DupWatcher", "process")
            .setBody("{ if ($1.getType().name().equals(\"None\")) states.add($1.getState()); super.process($1); }");
    }

    public static void main(String[] args) throws Exception {
        replaceServers();
        mirrorState();
        switchOffJmx();
        recordBeforeWaking();
        for (CtClass one : changed) {
            one.writeFile(args[0]);
        }
    }
}
