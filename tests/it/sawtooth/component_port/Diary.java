import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.zeromq.ZMQ;

/**
 * A processor for the family `diary`, which appends each payload to one value. It needs only JeroMQ.
 * Arguments: the node's URL, and the value's address. The field numbers are those of component.proto.
 */
public class Diary {
    static final int REGISTER = 1, PROCESS = 5, RESULT = 6, GET = 7, SET = 9;
    static final int OK = 1, INVALID = 2;

    public static void main(String[] arguments) {
        ZMQ.Socket socket = ZMQ.context(1).socket(ZMQ.DEALER);
        socket.setIdentity("diary".getBytes(UTF_8));
        socket.connect(arguments[0]);
        String address = arguments[1];
        call(socket, REGISTER, new Writer().text(1, "diary").text(2, "1.0").text(4, address.substring(0, 6)));
        while (true) {
            Fields message = new Fields(socket.recv());
            if (message.numbers.get(1) == PROCESS) {
                send(socket, RESULT, message.text(2), apply(socket, message.inner(3), address));
            }
        }
    }

    static Writer apply(ZMQ.Socket socket, Fields request, String address) {
        String payload = request.text(2), context = request.text(4);
        if (payload.isEmpty()) {
            return new Writer().number(1, INVALID).text(2, "The entry is empty");
        }
        String before = call(socket, GET, new Writer().text(1, context).text(2, address)).inner(1).text(2);
        Writer entry = new Writer().text(1, address).text(2, before + payload);
        call(socket, SET, new Writer().text(1, context).bytes(2, entry.toByteArray()));
        return new Writer().number(1, OK);
    }

    static void send(ZMQ.Socket socket, int type, String id, Writer content) {
        socket.send(new Writer().number(1, type).text(2, id).bytes(3, content.toByteArray()).toByteArray(), 0);
    }

    /** The node asks about one transaction at a time, so the next message is the answer. */
    static Fields call(ZMQ.Socket socket, int type, Writer content) {
        send(socket, type, "call", content);
        return new Fields(socket.recv()).inner(3);
    }

    /** Encodes a protobuf message. */
    static class Writer extends ByteArrayOutputStream {
        Writer number(int field, int value) {
            return varint(field << 3).varint(value);
        }

        Writer text(int field, String value) {
            return bytes(field, value.getBytes(UTF_8));
        }

        Writer bytes(int field, byte[] value) {
            varint(field << 3 | 2).varint(value.length).writeBytes(value);
            return this;
        }

        private Writer varint(int value) {
            for (; value > 0x7f; value >>= 7) {
                write(value | 0x80);
            }
            write(value);
            return this;
        }
    }

    /** A decoded protobuf message, with the last value of each field. */
    static class Fields {
        final Map<Integer, Integer> numbers = new HashMap<>();
        private final Map<Integer, byte[]> values = new HashMap<>();

        Fields(byte[] message) {
            for (ByteBuffer input = ByteBuffer.wrap(message); input.hasRemaining(); ) {
                int key = varint(input), number = varint(input);
                if ((key & 7) == 0) {
                    numbers.put(key >> 3, number);
                } else {
                    values.put(key >> 3, new byte[number]);
                    input.get(values.get(key >> 3));
                }
            }
        }

        String text(int field) {
            return new String(values.getOrDefault(field, new byte[0]), UTF_8);
        }

        Fields inner(int field) {
            return new Fields(values.getOrDefault(field, new byte[0]));
        }

        private static int varint(ByteBuffer input) {
            byte low = input.get();
            return low >= 0 ? low : low & 0x7f | varint(input) << 7;
        }
    }
}
