import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** grpc-java, on Netty, against a member: GrpcJava ADDRESS. A message is a string of bytes, encoded by hand. */
public final class GrpcJava {
    private static final int SECONDS = 120;
    private static final String PREFIX = UUID.randomUUID().toString();
    private static final MethodDescriptor<String, String> PUT = method("KV/Put", MethodDescriptor.MethodType.UNARY);
    private static final MethodDescriptor<String, String> RANGE = method("KV/Range", MethodDescriptor.MethodType.UNARY);
    private static final MethodDescriptor<String, String> WATCH = method("Watch/Watch", MethodDescriptor.MethodType.BIDI_STREAMING);

    private final ManagedChannel channel;
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

    private GrpcJava(ManagedChannel channel) {
        this.channel = channel;
    }

    public static void main(String[] args) throws Exception {
        GrpcJava client = new GrpcJava(NettyChannelBuilder.forTarget(args[0]).usePlaintext().maxInboundMessageSize(Integer.MAX_VALUE).disableRetry().build());
        client.startWatch();
        client.check("sizes", client::sizes);
        client.check("too large", client::tooLarge);
        client.check("a large range", client::largeRange);
        client.check("concurrent reads", client::concurrentReads);
        client.check("early cancellations", client::earlyCancellations);
        client.check("compression", client::compression);
        client.channel.shutdownNow();
        System.out.println("done");
    }

    private static MethodDescriptor<String, String> method(String name, MethodDescriptor.MethodType type) {
        MethodDescriptor.Marshaller<String> bytes = new MethodDescriptor.Marshaller<>() {
            @Override
            public InputStream stream(String message) {
                return new ByteArrayInputStream(message.getBytes(StandardCharsets.ISO_8859_1));
            }

            @Override
            public String parse(InputStream stream) {
                try {
                    return new String(stream.readAllBytes(), StandardCharsets.ISO_8859_1);
                } catch (IOException exception) {
                    throw new UncheckedIOException(exception);
                }
            }
        };
        return MethodDescriptor.newBuilder(bytes, bytes).setFullMethodName("etcdserverpb." + name).setType(type).build();
    }

    private static String field(int number, String value) {
        StringBuilder encoded = new StringBuilder().append((char) (number << 3 | 2));
        int rest = value.length();
        for (; rest >= 0x80; rest >>= 7) {
            encoded.append((char) (rest & 0x7f | 0x80));
        }

        return encoded.append((char) rest).append(value).toString();
    }

    private static CallOptions options() {
        return CallOptions.DEFAULT.withDeadlineAfter(SECONDS, TimeUnit.SECONDS);
    }

    private void put(String key, String value, CallOptions options) {
        ClientCalls.blockingUnaryCall(channel, PUT, options, field(1, PREFIX + key) + field(2, value));
    }

    private String range(String key, String end) {
        return ClientCalls.blockingUnaryCall(channel, RANGE, options(), field(1, PREFIX + key) + field(2, end.isEmpty() ? "" : PREFIX + end));
    }

    private void startWatch() throws InterruptedException {
        ClientCalls.asyncBidiStreamingCall(channel.newCall(WATCH, CallOptions.DEFAULT), new StreamObserver<String>() {
            @Override
            public void onNext(String response) {
                events.add(response);
            }

            @Override
            public void onError(Throwable error) {
                events.add(error.toString());
            }

            @Override
            public void onCompleted() {
                events.add("the watch has ended");
            }
        }).onNext(field(1, field(1, PREFIX + "watched")));
        if (events.poll(SECONDS, TimeUnit.SECONDS) == null) {
            throw new IllegalStateException("the watch was not created");
        }
    }

    /** After each check, the watch on the same connection must still get its event. */
    private void check(String name, Callable<Boolean> check) throws Exception {
        boolean holds = check.call();
        String value = UUID.randomUUID().toString();
        put("watched", value, options());
        String event = events.poll(SECONDS, TimeUnit.SECONDS);
        System.out.println((holds && event != null && event.contains(value) ? "passed " : "FAILED ") + name);
    }

    private boolean sizes() {
        for (int size : new int[] {1, 16_384, 70_000, 600_000, 1_500_000}) {
            String value = "v".repeat(size);
            put("size", value, options());
            if (!range("size", "").contains(field(5, value))) {
                return false;
            }
        }

        return true;
    }

    private boolean tooLarge() {
        try {
            put("size", "v".repeat(1_700_000), options());
            return false;
        } catch (StatusRuntimeException refusal) {
            return refusal.getStatus().getCode() == Status.Code.INVALID_ARGUMENT;
        }
    }

    private boolean largeRange() {
        for (int i = 0; i < 12; i++) {
            put("large/" + i, "v".repeat(1_000_000), options());
        }

        return range("large/", "large0").length() > 12_000_000;
    }

    private boolean concurrentReads() throws Exception {
        List<Future<String>> calls = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            calls.add(ClientCalls.futureUnaryCall(channel.newCall(RANGE, options()), field(1, PREFIX + "watched")));
        }

        for (Future<String> call : calls) {
            if (!call.get().contains(PREFIX)) {
                return false;
            }
        }

        return true;
    }

    private boolean earlyCancellations() {
        for (int i = 0; i < 1000; i++) {
            ClientCall<String, String> call = channel.newCall(RANGE, CallOptions.DEFAULT.withDeadlineAfter(200L * (1 + i % 20), TimeUnit.MICROSECONDS));
            Future<String> response = ClientCalls.futureUnaryCall(call, field(1, "none"));
            if (i % 2 == 0) {
                response.cancel(true);
            }
        }

        return range("watched", "").contains(PREFIX);
    }

    private boolean compression() {
        put("gzip", "z".repeat(100_000), options().withCompression("gzip"));
        return range("gzip", "").contains("z".repeat(100_000));
    }
}
