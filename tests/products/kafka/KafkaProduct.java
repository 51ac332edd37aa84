import java.io.FileReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import kafka.server.KafkaConfig;
import kafka.server.KafkaServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.apache.kafka.common.utils.Time;

/** Kafka brokers in ZooKeeper mode, which receive records, new topics and new ACLs. Arguments: the brokers' files. */
public final class KafkaProduct extends Product {
    private static final List<TopicPartition> PARTITIONS =
        List.of(new TopicPartition("records", 0), new TopicPartition("records", 1));
    private final List<Properties> settings = new ArrayList<>();
    private final List<KafkaServer> brokers = new ArrayList<>();
    private Map<String, Object> client;
    private List<Long> sessions;
    private Admin admin;
    private KafkaProducer<Integer, Integer> producer;
    private Load records;
    private Load topics;
    private Load acls;

    public static void main(String[] arguments) {
        new KafkaProduct().serve(arguments);
    }

    private static AclBinding acl(int number) {
        return new AclBinding(new ResourcePattern(ResourceType.TOPIC, "guarded" + number % 7, PatternType.LITERAL),
            new AccessControlEntry("User:user" + number, "*", AclOperation.READ, AclPermissionType.ALLOW));
    }

    private List<Long> sessions() {
        return brokers.stream().map(broker -> broker.zkClient().currentZooKeeper().getSessionId()).toList();
    }

    private void startBrokers() {
        brokers.clear();
        for (Properties one : settings) {
            KafkaServer broker = new KafkaServer(KafkaConfig.fromProps(one), Time.SYSTEM, scala.Option.empty(), false);
            broker.startup();
            brokers.add(broker);
        }
        for (KafkaServer broker : brokers) {
            while (broker.metadataCache().getAliveBrokers().size() < brokers.size()) {
                pause(20);
            }
        }
        sessions = sessions();
        admin = Admin.create(client);
    }

    private void createTopic(int number) throws Exception {
        try {
            admin.createTopics(List.of(new NewTopic("topic" + number, 1, (short) 1))).all().get();
        } catch (ExecutionException e) {
            // If the connection to any ZooKeeper server breaks before the reply, Kafka repeats the create and finds
            // its own znode. The name is new, so the topic counts as acknowledged, and the check requires it.
            if (!(e.getCause() instanceof TopicExistsException)) {
                throw e;
            }
            System.err.println("Kafka repeated the creation of topic" + number);
        }
    }

    @Override
    void start(String[] files) throws Exception {
        for (String file : files) {
            Properties one = new Properties();
            try (FileReader reader = new FileReader(file)) {
                one.load(reader);
            }
            settings.add(one);
        }
        client = Map.of("bootstrap.servers", settings.stream().map(one -> one.getProperty("listeners")).toList(),
            "enable.metrics.push", "false", "acks", "all");
        startBrokers();
        admin.createTopics(List.of(new NewTopic("records", PARTITIONS.size(), (short) brokers.size()))).all().get();
        producer = new KafkaProducer<>(client, new IntegerSerializer(), new IntegerSerializer());
        records = new Load("records", 50, number -> producer.send(new ProducerRecord<>("records", number, number)).get());
        topics = new Load("topics", 500, this::createTopic);
        acls = new Load("ACLs", 50, number -> admin.createAcls(List.of(acl(number))).all().get());
    }

    private List<Integer> readRecords() {
        List<Integer> values = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(client, new IntegerDeserializer(), new IntegerDeserializer())) {
            consumer.assign(PARTITIONS);
            consumer.seekToBeginning(PARTITIONS);
            Map<TopicPartition, Long> ends = consumer.endOffsets(PARTITIONS);
            while (PARTITIONS.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> values.add(record.value()));
            }
        }
        return values;
    }

    @Override
    List<String> check() throws Exception {
        List<String> violations = new ArrayList<>();
        if (!sessions.equals(sessions())) {
            violations.add("a broker lost its ZooKeeper session");
        }
        // Brokers cache topics and ACLs. After a restart of all brokers, they know only what ZooKeeper has kept.
        producer.close();
        admin.close();
        brokers.forEach(KafkaServer::shutdown);
        startBrokers();

        List<Integer> values = readRecords();
        Set<Integer> distinct = new HashSet<>(values);
        Set<String> names = admin.listTopics().names().get();
        Set<AclBinding> rules = new HashSet<>(admin.describeAcls(AclBindingFilter.ANY).values().get());
        records.acknowledged.stream().filter(n -> !distinct.contains(n)).forEach(n -> violations.add("record " + n + " is lost"));
        topics.acknowledged.stream().filter(n -> !names.contains("topic" + n)).forEach(n -> violations.add("topic " + n + " is lost"));
        acls.acknowledged.stream().filter(n -> !rules.contains(acl(n))).forEach(n -> violations.add("ACL " + n + " is lost"));
        if (values.size() != distinct.size()) {
            violations.add("a record was stored twice");
        }
        return violations;
    }

    @Override
    void deleteZnode() {
        brokers.get(0).zkClient().deleteRecursive("/brokers/topics/topic" + topics.acknowledged.get(0), -1);
    }
}
