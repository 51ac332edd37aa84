import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jgroups.JChannel;
import org.jgroups.Receiver;
import org.jgroups.View;
import org.jgroups.raft.RaftHandle;
import org.jgroups.raft.StateMachine;
import org.jgroups.util.Util;

/** A key-value server on jgroups-raft. Reads go through the log too. usage: Server STACK.xml NAME */
final class Server implements StateMachine, Receiver {
    private final Map<String, String> values = new HashMap<>();

    @Override
    public synchronized byte[] apply(byte[] data, int offset, int length, boolean needsReply) {
        return Kv.apply(values, new String(data, offset, length, UTF_8)).getBytes(UTF_8);
    }

    @Override
    public synchronized void writeContentTo(DataOutput output) throws IOException {
        output.writeInt(values.size());
        for (Map.Entry<String, String> entry : values.entrySet()) {
            output.writeUTF(entry.getKey());
            Util.writeByteBuffer(entry.getValue().getBytes(UTF_8), output);
        }
    }

    @Override
    public synchronized void readContentFrom(DataInput input) throws IOException {
        values.clear();
        for (int count = input.readInt(); count > 0; count--) {
            values.put(input.readUTF(), new String(Util.readByteBuffer(input), UTF_8));
        }
    }

    @Override
    public void viewAccepted(View view) {
        System.err.println("view " + view);
    }

    private static String execute(RaftHandle raft, String request) throws Exception {
        if (raft.leader() == null) {
            return "refused without a leader";
        }
        byte[] bytes = request.getBytes(UTF_8);
        return new String(raft.set(bytes, 0, bytes.length, Kv.TIMEOUT_SECONDS, TimeUnit.SECONDS), UTF_8);
    }

    public static void main(String[] arguments) {
        try {
            Server server = new Server();
            JChannel channel = new JChannel(arguments[0]).name(arguments[1]).setReceiver(server);
            RaftHandle raft = new RaftHandle(channel, server);
            raft.addRoleListener(role -> System.err.println("became " + role));
            channel.connect("kv");
            Kv.serve(request -> execute(raft, request));
        } catch (Exception e) {
            Kv.halt(e);
        }
    }
}
