import static java.nio.charset.StandardCharsets.UTF_8;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.error.RaftException;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** A key-value server on SOFAJRaft. usage: Server FOLDER HOST:PORT HOST:PORT,... */
final class Server extends StateMachineAdapter {
    private static final String SNAPSHOT = "values";

    private volatile Map<String, String> values = new ConcurrentHashMap<>();
    private Node node;

    private static final class Reply extends CompletableFuture<String> implements Closure {
        @Override
        public void run(Status failure) {
            complete("error " + failure);
        }
    }

    @Override
    public void onApply(Iterator entries) {
        for (; entries.hasNext(); entries.next()) {
            String reply = Kv.apply(values, UTF_8.decode(entries.getData().duplicate()).toString());
            if (entries.done() != null) {
                ((Reply) entries.done()).complete(reply);
            }
        }
    }

    @Override
    public void onSnapshotSave(SnapshotWriter writer, Closure done) {
        StringBuilder requests = new StringBuilder();
        values.forEach((key, value) -> requests.append("put " + key + " " + value + "\n"));
        try (FileOutputStream file = new FileOutputStream(writer.getPath() + "/" + SNAPSHOT)) {
            file.write(requests.toString().getBytes(UTF_8));
            file.getFD().sync();
        } catch (IOException e) {
            done.run(new Status(RaftError.EIO, "%s", e));
            return;
        }
        writer.addFile(SNAPSHOT);
        done.run(Status.OK());
    }

    @Override
    public boolean onSnapshotLoad(SnapshotReader reader) {
        Map<String, String> loaded = new ConcurrentHashMap<>();
        try {
            Files.readAllLines(Path.of(reader.getPath(), SNAPSHOT)).forEach(request -> Kv.apply(loaded, request));
        } catch (IOException e) {
            System.err.println(e);
            return false;
        }
        values = loaded;
        return true;
    }

    @Override
    public void onError(RaftException e) {
        Kv.halt(new IllegalStateException(e.getStatus().toString())); // only a restart ends this state of a node
    }

    private String execute(String request) throws Exception {
        Reply reply = new Reply();
        if (Kv.isRead(request)) {
            node.readIndex(new byte[0], new ReadIndexClosure() {
                @Override
                public void run(Status status, long index, byte[] context) {
                    reply.complete(status.isOk() ? Kv.apply(values, request) : "refused " + status);
                }
            });
        } else if (node.isLeader()) {
            node.apply(new Task(ByteBuffer.wrap(request.getBytes(UTF_8)), reply));
        } else {
            return "refused by a follower";
        }
        return reply.get(Kv.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    public static void main(String[] arguments) {
        Server server = new Server();
        NodeOptions options = new NodeOptions();
        options.setFsm(server);
        options.setLogUri(arguments[0] + "/log");
        options.setRaftMetaUri(arguments[0] + "/meta");
        options.setSnapshotUri(arguments[0] + "/snapshots");
        options.setSnapshotIntervalSecs(3);
        options.setInitialConf(JRaftUtils.getConfiguration(arguments[2]));
        options.getRaftOptions().setSyncMeta(true);
        try {
            server.node = new RaftGroupService("kv", JRaftUtils.getPeerId(arguments[1]), options).start();
            Kv.serve(server::execute);
        } catch (IOException | RuntimeException e) {
            Kv.halt(e);
        }
    }
}
