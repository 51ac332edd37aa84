import java.io.*;
import java.lang.reflect.*;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.*;
import org.apache.zookeeper.common.*;
import org.apache.zookeeper.server.*;
import org.apache.zookeeper.server.auth.*;
import org.apache.zookeeper.server.persistence.*;
import org.apache.zookeeper.server.quorum.*;

/**
 * Prints the value that Apache's own classes give a setting, for settings.py. A request is a line
 * with fields separated by \x1e: KEY, the name of its system property, the text of a zoo.cfg with
 * \x1f for line breaks, and properties as NAME=VALUE. The response is "=VALUE", "!" and the reason
 * if Apache fails, or "?" if there is no probe for KEY.
 *
 * Most properties are read once, by a static initialiser, so a probe runs in a new class loader.
 * Its result is reused while the properties that it asked for keep their values.
 */
public class Settings {
    static final Properties JVM = System.getProperties();
    static final Map<String, byte[]> CLASSES = new HashMap<>();
    static final Map<String, List<Result>> RESULTS = new HashMap<>();

    record Result(Map<String, Object> asked, String response) {}

    static class Recorder extends Properties {
        private static final long serialVersionUID = 1;
        final transient Map<String, Object> asked = new HashMap<>();
        boolean listed;

        @Override public String getProperty(String name) {
            asked.putIfAbsent(name, get(name));
            return super.getProperty(name);
        }

        @Override public Set<String> stringPropertyNames() {
            listed = true;
            return super.stringPropertyNames();
        }

        @Override public Enumeration<Object> keys() {
            listed = true;
            return super.keys();
        }
    }

    static class Fresh extends ClassLoader {
        @Override protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.startsWith("org.apache.zookeeper.") && !name.startsWith("org.apache.jute.") && !name.equals("Probe")) {
                return super.loadClass(name, resolve);
            }
            if (findLoadedClass(name) != null) return findLoadedClass(name);
            if (!CLASSES.containsKey(name)) {
                try (InputStream in = getSystemResourceAsStream(name.replace('.', '/') + ".class")) {
                    if (in == null) throw new ClassNotFoundException(name);
                    CLASSES.put(name, in.readAllBytes());
                } catch (IOException error) {
                    throw new ClassNotFoundException(name, error);
                }
            }
            return defineClass(name, CLASSES.get(name), 0, CLASSES.get(name).length);
        }
    }

    static String respond(String[] fields) throws Exception {
        Recorder properties = new Recorder();
        properties.putAll(JVM);
        for (int i = 3; i < fields.length; i++) properties.put(fields[i].split("=", 2)[0], fields[i].split("=", 2)[1]);
        System.setProperties(properties);
        Properties file = new Properties();
        file.load(new StringReader(fields[2].replace('\u001f', '\n')));
        QuorumPeerConfig.setStandaloneEnabled(true);
        QuorumPeerConfig.setReconfigEnabled(false);
        QuorumPeerConfig config = new QuorumPeerConfig();
        Probe.set(config, "configFileStr", "zoo.cfg");
        config.parseProperties(file);
        if (Probe.get(config, "dynamicConfigFileStr") instanceof String path) new FileInputStream(path).close(); // as parse does
        if (fields[0].equals("forwards")) return "=" + properties.containsKey("zookeeper." + fields[1]);
        Object parsed = Probe.parsed(fields[0], config);
        if (parsed != null) return "=" + parsed;
        List<Result> results = RESULTS.computeIfAbsent(fields[0], key -> new ArrayList<>());
        for (Result old : results) {
            if (old.asked.entrySet().stream().allMatch(one -> Objects.equals(properties.get(one.getKey()), one.getValue()))) {
                return old.response;
            }
        }
        properties.asked.clear();
        String response;
        try {
            Method probe = new Fresh().loadClass("Probe").getDeclaredMethod("property", String.class, String.class);
            probe.setAccessible(true);
            Object value = probe.invoke(null, fields[0], fields[1]);
            response = value == null ? "?" : "=" + value;
        } catch (InvocationTargetException error) {
            response = failure(error);
        }
        if (!properties.listed) results.add(new Result(new HashMap<>(properties.asked), response));
        return response;
    }

    static String failure(Throwable error) {
        while (error.getCause() != null) error = error.getCause();
        return "!" + error.toString().replace('\n', ' ');
    }

    public static void main(String[] arguments) throws Exception {
        if (arguments.length > 0) { // the properties that this JVM got
            JVM.stringPropertyNames().forEach(name -> System.out.println(name + "=" + JVM.getProperty(name)));
            return;
        }
        for (X509Util util : List.of(new ClientX509Util(), new QuorumX509Util())) { // these names are put together at run time
            for (Method method : util.getClass().getMethods()) {
                if (method.getName().matches("get.*Property")) System.out.print(method.invoke(util) + " ");
            }
        }
        System.out.println();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = in.readLine()) != null;) {
            try {
                System.out.println(respond(line.split("\u001e", -1)));
            } catch (Exception error) {
                System.out.println(failure(error));
            }
        }
        System.exit(0); // some probes start threads
    }
}

class Probe {
    static Field field(Object owner, String name) throws Exception {
        for (Class<?> type = owner instanceof Class<?> given ? given : owner.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (field.getName().equals(name)) {
                    field.setAccessible(true);
                    return field;
                }
            }
        }
        throw new NoSuchFieldException(name);
    }

    static Object get(Object owner, String name) throws Exception {
        return field(owner, name).get(owner);
    }

    static Object set(Object owner, String name, Object value) throws Exception {
        field(owner, name).set(owner, value);
        return owner;
    }

    static Object call(Class<?> type, Object owner, String name, Object... arguments) throws Exception {
        for (Method method : type.getDeclaredMethods()) {
            if (method.getName().equals(name) && method.getParameterCount() == arguments.length) {
                method.setAccessible(true);
                return method.invoke(owner, arguments);
            }
        }
        throw new NoSuchMethodException(name);
    }

    /** An object whose constructor has not run. */
    static <T> T blank(Class<T> type) throws Exception {
        Class<?> unsafe = Class.forName("sun.misc.Unsafe");
        return type.cast(unsafe.getMethod("allocateInstance", Class.class).invoke(get(unsafe, "theUnsafe"), type));
    }

    static Class<?> type(String name) throws Exception {
        return Class.forName("org.apache." + name);
    }

    /** Apache fails when it binds a port that is out of range. */
    static int port(int number) {
        return new InetSocketAddress(number).getPort();
    }

    static Object port(InetSocketAddress address) {
        return address == null ? 0 : address.getPort() == 0 ? "random" : address.getPort();
    }

    static String host(InetSocketAddress address) {
        return address == null || address.getAddress().isAnyLocalAddress() ? "" : address.getAddress().getHostAddress();
    }

    /** The keys that QuorumPeerConfig keeps; null for other keys. */
    static Object parsed(String key, QuorumPeerConfig config) throws Exception {
        Properties metrics = config.getMetricsProviderConfiguration();
        return switch (key) {
            case "tickTime", "initLimit", "syncLimit", "connectToLearnerMasterLimit", "minSessionTimeout", "maxSessionTimeout",
                 "maxClientCnxns", "clientPortListenBacklog", "electionAlg", "quorumListenOnAllIPs", "syncEnabled", "sslQuorum",
                 "standaloneEnabled", "reconfigEnabled", "sslQuorumReloadCertFiles", "localSessionsEnabled",
                 "localSessionsUpgradingEnabled", "dataDir", "dataLogDir" -> get(config, key);
            case "peerType" -> config.getPeerType().toString().toLowerCase();
            case "clientPort" -> port(config.getClientPortAddress());
            case "secureClientPort" -> port(config.getSecureClientPortAddress());
            case "clientPortAddress" -> host(config.getClientPortAddress());
            case "secureClientPortAddress" -> host(config.getSecureClientPortAddress());
            case "observerMasterPort" -> port(config.getObserverMasterPort());
            case "portUnification" -> config.shouldUsePortUnification();
            case "dynamicConfigFile" -> Objects.toString(get(config, "dynamicConfigFileStr"), "");
            case "autopurge.snapRetainCount" -> config.getSnapRetainCount();
            case "autopurge.purgeInterval" -> config.getPurgeInterval();
            case "jvm.pause.info-threshold.ms" -> config.getJvmPauseInfoThresholdMs();
            case "quorum.auth.enableSasl" -> get(config, "quorumEnableSasl");
            case "quorum.auth.learnerRequireSasl" -> get(config, "quorumLearnerRequireSasl");
            case "quorum.auth.serverRequireSasl" -> get(config, "quorumServerRequireSasl");
            case "quorum.auth.learner.saslLoginContext" -> get(config, "quorumLearnerLoginContext");
            case "quorum.auth.server.saslLoginContext" -> get(config, "quorumServerLoginContext");
            case "quorum.auth.kerberos.servicePrincipal" -> get(config, "quorumServicePrincipal");
            case "multiAddress.enabled" -> config.isMultiAddressEnabled();
            case "multiAddress.reachabilityCheckEnabled" -> config.isMultiAddressReachabilityCheckEnabled();
            case "multiAddress.reachabilityCheckTimeoutMs" -> config.getMultiAddressReachabilityCheckTimeoutMs();
            case "server.3" -> config.getServers().containsKey(3L) ? config.getServers().get(3L).addr.getAllPorts().get(0) : 0;
            case "myid" -> config.getServerId();
            case "metricsProvider.className" -> config.getMetricsProviderClassName();
            // The exporter is in another jar. These follow PrometheusMetricsProvider.configure.
            case "metricsProvider.httpHost" -> metrics.getProperty("httpHost", "0.0.0.0");
            case "metricsProvider.httpPort" -> port(Integer.parseInt(metrics.getProperty("httpPort", "7000")));
            case "metricsProvider.exportJvmInfo" -> Boolean.parseBoolean(metrics.getProperty("exportJvmInfo", "true"));
            default -> null;
        };
    }

    static Object containers(String name) throws Exception {
        LeaderZooKeeperServer server = blank(LeaderZooKeeperServer.class);
        call(LeaderZooKeeperServer.class, server, "setupContainerManager");
        ContainerManager manager = (ContainerManager) get(server, "containerManager");
        manager.stop();
        return get(manager, name);
    }

    static Object elections() {
        return new QuorumCnxManager(null, 1, Map.of(), null, null, 0, false, 20, false);
    }

    static Object jetty(String name) throws Exception {
        return get(type("zookeeper.server.admin.JettyAdminServer").getConstructor().newInstance(), name);
    }

    static boolean createsDirectories() throws Exception {
        File directory = new File("new" + System.nanoTime());
        try {
            return new FileTxnSnapLog(directory, directory).getSnapDir().exists();
        } catch (FileTxnSnapLog.DatadirException error) {
            return false;
        }
    }

    static Object tls(String key, String name) throws Exception {
        X509Util util = key.startsWith("ssl.quorum.") ? new QuorumX509Util() : new ClientX509Util();
        ZKConfig config = new ZKConfig();
        return switch (key.replaceFirst("ssl\\.(quorum\\.)?(client\\.|server\\.)?", "")) {
            case "fips-mode" -> X509Util.getFipsMode(config);
            case "hostnameVerification" -> util.isServerHostnameVerificationEnabled(config);
            case "clientHostnameVerification" -> util.isClientHostnameVerificationEnabled(config);
            case "crl", "ocsp" -> config.getBoolean(name);
            case "clientAuth" -> X509Util.ClientAuth.fromPropertyValue(config.getProperty(name)).toString().toLowerCase();
            case "handshakeDetectionTimeoutMillis" -> call(SSLContextAndOptions.class,
                set(blank(SSLContextAndOptions.class), "x509Util", util), "getHandshakeDetectionTimeoutMillis", config);
            case "authProvider", "protocol", "enabledProtocols", "ciphersuites", "context.supplier.class", "keyStore.location",
                 "keyStore.password", "keyStore.passwordPath", "keyStore.type", "trustStore.location", "trustStore.password",
                 "trustStore.passwordPath", "trustStore.type" -> config.getProperty(name, "");
            default -> null;
        };
    }

    /** The keys that are system properties; `name` is that of the property in Apache's jar. */
    static Object property(String key, String name) throws Exception {
        File data = new File("apache");
        return switch (key) {
            case "skipACL", "enableEagerACLCheck", "enforceQuota" -> get(ZooKeeperServer.class, key);
            case "digest.enabled" -> ZooKeeperServer.isDigestEnabled();
            case "closeSessionTxn.enabled" -> ZooKeeperServer.isCloseSessionTxnEnabled();
            case "serializeLastProcessedZxid.enabled" -> ZooKeeperServer.isSerializeLastProcessedZxidEnabled();
            case "throttled_op_wait_time" -> ZooKeeperServer.getThrottledOpWaitTime();
            case "snapCount" -> ZooKeeperServer.getSnapCount();
            case "snapSizeLimitInKb" -> ZooKeeperServer.getSnapSizeInBytes() / 1024;
            case "globalOutstandingLimit" -> blank(ZooKeeperServer.class).getGlobalOutstandingLimit();
            case "largeRequestThreshold", "largeRequestMaxBytes" -> {
                ZooKeeperServer server = new ZooKeeperServer();
                call(ZooKeeperServer.class, server, "initLargeRequestThrottlingSettings");
                yield get(server, key);
            }
            case "multiRead.maxOps", "multiRead.maxResponseBytes" -> {
                ZooKeeperServer server = new ZooKeeperServer();
                call(ZooKeeperServer.class, server, "initMultiReadThrottlingSettings");
                yield get(server, key.replace(".m", "M"));
            }
            case "allowSaslFailedClients" -> call(ZooKeeperServer.class, null, "shouldAllowSaslFailedClientsConnect");
            case "superUser.1" -> call(ZooKeeperServer.class, null, "isSaslSuperUser", "sample");
            case "authProvider.1" -> ProviderRegistry.getProvider("x509") != null;
            case "sessionRequireClientSASLAuth" -> new AuthenticationHelper().isSaslAuthRequired();
            case "enforce.auth.enabled" -> new AuthenticationHelper().isEnforceAuthEnabled();
            case "kerberos.removeHostFromPrincipal", "kerberos.removeRealmFromPrincipal" ->
                call(SaslServerCallbackHandler.class, blank(SaslServerCallbackHandler.class), "isSystemPropertyTrue", name);
            case "DigestAuthenticationProvider.enabled" -> DigestAuthenticationProvider.isEnabled();
            case "DigestAuthenticationProvider.digestAlg" -> get(DigestAuthenticationProvider.class, "DIGEST_ALGORITHM");
            case "audit.enable" -> call(type("zookeeper.audit.ZKAuditProvider"), null, "isAuditEnabled");
            case "extendedTypesEnabled" -> EphemeralType.extendedEphemeralTypesEnabled();
            case "jute.maxbuffer" -> get(type("jute.BinaryInputArchive"), "maxBuffer");
            case "jute.maxbuffer.extrasize" -> get(type("jute.BinaryInputArchive"), "extraMaxBuffer");
            case "request_throttle_max_requests" -> get(RequestThrottler.class, "maxRequests");
            case "maxCnxns" -> {
                ServerCnxnFactory factory = blank(NIOServerCnxnFactory.class);
                call(ServerCnxnFactory.class, factory, "initMaxCnxns");
                yield factory.getMaxCnxns();
            }
            case "commitLogCount" -> get(new ZKDatabase(null), key);
            case "snapshotSizeFactor" -> Math.round(1e6 * (double) get(new ZKDatabase(null), key));
            case "preAllocSize" -> FilePadding.getPreAllocSize() / 1024;
            case "txnLogSizeLimitInKb" -> (long) get(FileTxnLog.class, "txnLogSizeLimit") >> 10;
            case "fsync.warningthresholdms" -> get(FileTxnLog.class, "fsyncWarningThresholdMS");
            case "forceSync" -> new FileTxnLog(data).isForceSync();
            case "snapshot.compression.method" -> SnapStream.getStreamMode().getName();
            case "snapshot.trust.empty" -> get(new FileTxnSnapLog(data, data), "trustEmptySnapshot");
            case "db.autocreate" -> get(new FileTxnSnapLog(data, data), "autoCreateDB");
            case "datadir.autocreate" -> createsDirectories();
            case "znode.container.checkIntervalMs", "znode.container.maxPerMinute", "znode.container.maxNeverUsedIntervalMs" ->
                containers(key.substring("znode.container.".length()));
            case "cnxTimeout" -> get(elections(), "cnxTO");
            case "tcpKeepAlive" -> get(elections(), key);
            case "electionPortBindRetry" -> get(get(elections(), "listener"), "portBindMaxRetry");
            case "quorumCnxnTimeoutMs" -> get(QuorumPeer.class, key);
            case "observer.syncEnabled" -> ((QuorumPeer) set(blank(QuorumPeer.class), "syncEnabled", true)).getSyncEnabled();
            case "fastleader.minNotificationInterval", "fastleader.maxNotificationInterval" ->
                get(FastLeaderElection.class, key.substring("fastleader.".length()));
            case "leader.maxTimeToWaitForEpoch" -> get(Leader.class, "maxTimeToWaitForEpoch");
            case "leader.maxConcurrentSnapSyncs" -> get(LearnerMaster.class, "DEFAULT_CONCURRENT_SNAPSYNCS");
            case "leader.maxConcurrentDiffSyncs" -> get(LearnerMaster.class, "DEFAULT_CONCURRENT_DIFF_SYNCS");
            case "leaderConnectDelayDuringRetryMs" -> get(Learner.class, key);
            case "observer.reconnectDelayMs" -> get(type("zookeeper.server.quorum.Observer"), "reconnectDelayMs");
            case "observer.election.DelayMs" -> get(type("zookeeper.server.quorum.Observer"), "observerElectionDelayMs");
            case "observerMaster.sizeLimit" -> get(ObserverMaster.class, "pktsSizeLimit");
            case "admin.enableServer" -> call(type("zookeeper.server.admin.AdminServerFactory"), null, "createAdminServer")
                .getClass().getSimpleName().equals("JettyAdminServer");
            case "admin.serverAddress" -> jetty("address");
            case "admin.serverPort" -> port((int) jetty("port"));
            case "admin.idleTimeout" -> jetty("idleTimeout");
            case "admin.commandURL" -> jetty("commandUrl");
            case "admin.rateLimiterIntervalInMS" -> get(type("zookeeper.server.admin.Commands"), "rateLimiterInterval");
            // Apache uses these texts as they are.
            case "4lw.commands.whitelist", "DigestAuthenticationProvider.superDigest", "SASLAuthenticationProvider.superPassword",
                 "X509AuthenticationProvider.superUser", "superUser", "enforce.auth.schemes", "ensembleAuthName",
                 "letAnySaslUserDoX", "sasl.serverconfig", "security.auth_to_local", "java.security.auth.login.config",
                 "java.security.krb5.conf" -> Objects.toString(System.getProperty(name), "not set");
            // Apache reads these deep inside a running server, so the expressions follow its source.
            case "readonlymode.enabled", "forceSnapshotSync", "clientTcpKeepAlive", "client.portUnification", "client.certReload",
                 "emulate353TTLNodes", "admin.forceHttps", "admin.needClientAuth", "admin.portUnification",
                 "kerberos.canonicalizeHostNames" ->
                Boolean.getBoolean(name);
            case "admin.snapshot.enabled", "admin.restore.enabled" -> Boolean.parseBoolean(System.getProperty(name, "true"));
            case "leaderServes" -> !"no".equals(System.getProperty(name));
            case "nio.sessionlessCnxnTimeout" -> Integer.getInteger(name, 10000);
            case "netty.server.outstandingHandshake.limit" -> Integer.getInteger(name, -1);
            default -> key.startsWith("ssl.") || key.equals("fips-mode") ? tls(key, name) : null;
        };
    }
}
