using Grpc.Core;
using Veche.Server.Limits;

namespace Veche.Server.Tests.Limits;

/// <summary>Generated demands against simple models of the rules in docs/design/http2.md.</summary>
public sealed class MemoryModelTests
{
    private const int KiB = 1 << 10;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 8)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task A_queue_serves_each_size_in_order_and_first_the_size_that_holds_least(int seed)
    {
        const long MaxBytes = 1000;
        var random = new Random(seed);
        MemoryQueue queue = MemoryQueue.Within(static () => MaxBytes);

        // Between sizes that are level, the one that the queue met first goes first.
        foreach (long bytes in Enumerable.Range(0, 10).Select(static size => 1L << size))
        {
            (await queue.TakeAsync(bytes, default)).Dispose();
        }

        List<Reservation> held = [];
        List<(long Bytes, Task<Reservation> Taken, CancellationTokenSource Cancel)> waiting = [];
        long[] lastTurns = new long[10];
        long HeldOf(long bytes) => held.Where(one => long.Log2(one.Bytes) == long.Log2(bytes)).Sum(static one => one.Bytes);
        bool Fits(long bytes, bool isFirst) => held.Sum(static one => one.Bytes) + (isFirst ? 0 : bytes) < MaxBytes;
        for (int step = 0; step < 600; step++)
        {
            long bytes = (1 << random.Next(4, 9)) + (random.Next(2) * random.Next(16));
            bool isFirst = HeldOf(bytes) == 0 && !waiting.Exists(other => long.Log2(other.Bytes) == long.Log2(bytes));
            bool passes = (isFirst || waiting.Count == 0) && Fits(bytes, isFirst);
            switch (random.Next(9))
            {
                case 0:
                    Assert.Equal(passes, queue.TryTake(bytes, out Reservation taken));
                    Assert.Equal(passes ? bytes : 0, taken.Bytes);
                    held.AddRange(passes ? [taken] : []);
                    break;
                case < 4 when passes:
                    held.Add(await queue.TakeAsync(bytes, default));
                    break;
                case < 4:
                    var cancel = new CancellationTokenSource();
                    waiting.Add((bytes, queue.TakeAsync(bytes, cancel.Token).AsTask(), cancel));
                    break;
                case 4 when waiting.Count > 0:
                    var gone = waiting[random.Next(waiting.Count)];
                    waiting.Remove(gone);
                    await gone.Cancel.CancelAsync();
                    await Assert.ThrowsAnyAsync<OperationCanceledException>(() => gone.Taken);
                    break;
                case 5 when held.Count > 0:
                    held[0] = queue.Resize(held[0], bytes);
                    break;
                case > 5 when held.Count > 0:
                    int number = random.Next(held.Count);
                    held[number].Dispose();
                    held.RemoveAt(number);
                    break;
            }

            while (waiting.OrderBy(one => (HeldOf(one.Bytes), lastTurns[long.Log2(one.Bytes)], long.Log2(one.Bytes))).ToList() is [var next, ..]
                && Fits(next.Bytes, HeldOf(next.Bytes) == 0))
            {
                waiting.Remove(next);
                lastTurns[long.Log2(next.Bytes)] = lastTurns.Max() + 1;
                Assert.InRange(queue.Waiters, 0, waiting.Count);
                held.Add(await next.Taken);
                Assert.Equal(next.Bytes, held[^1].Bytes);
            }

            Assert.Equal((held.Sum(static one => one.Bytes), waiting.Count), (queue.Bytes, queue.Waiters));
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task The_accounts_are_the_sum_of_what_connections_and_calls_hold(int seed)
    {
        var random = new Random(seed);
        ClientMemory member = ClientMemoryTests.Create(new() { HeapBytes = 192 << 20 });
        List<Client> clients = [];
        List<Call> calls = [];
        long HeldOf(Client client) => client.Held + client.PartialFrame + calls.Where(call => call.Client == client).Sum(static call => call.Held);
        long Sum(Func<Client, long> part) => clients.Where(static client => !client.Memory.IsClosed).Sum(part);
        for (int step = 0; step < 1500; step++)
        {
            Client? client = clients.Count == 0 ? null : clients[random.Next(clients.Count)];
            Call? call = calls.Count == 0 ? null : calls[random.Next(calls.Count)];
            int bytes = random.Next(4) == 0 ? MemoryBudget.SmallMessageBytes + random.Next(2) : random.Next(1, 1 << random.Next(9, 18));
            switch (random.Next(17))
            {
                case 0 when clients.Count < 12:
                    int tls = random.Next(2) * MemoryCosts.Tls;
                    clients.Add(new Client(member.Open(client: null, static () => { }, tls), tls));
                    break;
                case 1 when client is not null && random.Next(4) == 0:
                    client.Evicted += client.Memory.IsClosed ? 0 : client.Buffered;
                    client.Memory.Evict();
                    break;
                case 2 when client is not null && random.Next(4) == 0:
                    client.Memory.Dispose();
                    clients.Remove(client);
                    break;
                case 3 when client is not null:
                    (long buffered, long scratch) = (random.Next(2) == 0 ? bytes : -client.Buffered, random.Next(2) == 0 ? bytes : -client.Scratch);
                    Assert.Equal(!client.Memory.IsClosed, client.Memory.Add(0, buffered, scratch));
                    (client.Buffered, client.Scratch) = (client.Buffered + buffered, client.Scratch + scratch);
                    break;
                case 4 when client is { Memory.IsClosed: false }:
                    // Each kind of TLS buffer is charged once.
                    client.Held = client.Tls == 0 ? 0 : MemoryCosts.LargeTlsReads + MemoryCosts.LargeTlsWrites;
                    client.Memory.HoldLargeReads();
                    Assert.True(client.Memory.TakesLargeWrites());
                    break;
                case 5 or 6 when client is not null && calls.Count < 12:
                    var precedence = (Precedence)random.Next(3);
                    CallMemory? begun = client.Memory.TryBeginCall(2 * KiB, precedence);
                    Assert.Equal(client.Memory.IsClosed, begun is null);
                    calls.AddRange(begun is null ? [] : [new Call(client, begun, precedence == Precedence.Brief)]);
                    break;
                case 7 when call is not null:
                    Assert.True(call.Memory.TryShare());
                    call.References++;
                    break;
                case 8 or 9 when call is not null:
                    call.Memory.Dispose();
                    calls.RemoveAll(one => one == call && --call.References == 0);
                    Assert.False(call.References == 0 && call.Memory.TryShare());
                    break;
                case 10 or 11 when call is not null:
                    bool isReserved = bytes > MemoryBudget.SmallMessageBytes && call.IsBrief && call.Request == 0;
                    Exception? refusal = await Record.ExceptionAsync(() => call.Memory.ReserveRequestAsync(bytes, default).AsTask());
                    Assert.Equal(call.Client.Memory.IsClosed && (isReserved || bytes > call.Charged), refusal is RpcException);
                    (call.Request, call.Charged) = isReserved
                        ? (bytes, call.Charged)
                        : (call.Request, refusal is null ? Math.Max(bytes, call.Charged) : call.Charged);
                    break;
                case 12 when call is not null:
                    Assert.Equal(!call.Client.Memory.IsClosed, call.Memory.TryReserveResponse(bytes));
                    call.Response = call.Client.Memory.IsClosed ? call.Response : bytes;
                    break;
                case 13 when call is not null:
                    call.Memory.SetResponseBytes(bytes);
                    call.Response = call.Response == 0 ? 0 : bytes;
                    break;
                case 14 when call is not null:
                    call.Memory.EndResponse();
                    call.Response = 0;
                    break;
                case 15 when call is not null:
                    bool keepsRequest = random.Next(2) == 0;
                    call.Memory.EndWork(keepsRequest);
                    (call.Charged, call.Request, call.Response) = (call.Charged + (keepsRequest ? 2 * call.Request : 0), 0, 0);
                    break;
                case 16 when client is not null:
                    int arrived = (2 * KiB) + random.Next(-1, 1);
                    client.Memory.HoldPartialFrame(arrived);
                    client.PartialFrame = arrived < 2 * KiB ? 0 : MemoryCosts.PartialFrame + (client.Tls == 0 ? 0 : MemoryCosts.PartialTlsRecord);
                    break;
            }

            (long requests, long responses) = (calls.Sum(static one => one.Request), calls.Sum(static one => one.Response));
            Assert.Equal(
                (Sum(HeldOf), Sum(static one => one.Tls), Sum(static one => one.Buffered), Sum(static one => one.Scratch), requests, responses),
                (member.HeldBytes, member.TlsBytes, member.BufferedBytes, member.ScratchBytes, member.Requests.Bytes, member.Responses.Bytes));
            Assert.Equal(member.BufferedBytes + clients.Sum(static one => one.Evicted), member.OccupiedBytes);
            Assert.Equal(member.BufferedBytes + requests + responses, member.TransitBytes);
            foreach (Client one in clients)
            {
                List<Call> own = calls.FindAll(other => other.Client == one);
                Assert.Equal(
                    (one.Memory.IsClosed ? 0 : HeldOf(one), own.Count, own.Sum(static other => other.Request), own.Sum(static other => other.Response)),
                    (one.Memory.HeldBytes, one.Memory.Calls, one.Memory.Requests.Bytes, one.Memory.Responses.Bytes));
            }
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Each_precedence_leaves_a_sixty_fourth_more_and_only_a_greedy_connection_is_closed(int seed)
    {
        var random = new Random(seed);
        ClientMemory member = ClientMemoryTests.Create(new() { HeapBytes = 192 << 20 });
        long part = member.MaxHeldBytes / 64;
        List<ConnectionMemory> open = [];
        int refused = 0, closed = 0;
        for (int step = 0; step < 1500; step++)
        {
            open.AddRange(open.Count < 10 ? [member.Open(client: null, static () => { })] : []);
            ConnectionMemory asking = open[random.Next(random.Next(open.Count) + 1)];
            var precedence = (Precedence)random.Next(4);
            Dictionary<ConnectionMemory, long> held = open.ToDictionary(static one => one, static one => one.HeldBytes);
            long Spare(long ownBytes) =>
                member.MaxHeldBytes - held.Values.Sum() - (precedence == Precedence.Urgent ? 0 : ((int)precedence * part) + Math.Min(ownBytes, 2 * part));
            long own = held[asking];
            long bytes = Spare(own) is > 0 and < 1 << 20 && random.Next(2) == 0 ? Spare(own) + random.Next(2) : random.Next(1, 1 << random.Next(10, 23));
            List<ConnectionMemory> expected = [];
            while (bytes > Spare(0) && held.MaxBy(static one => one.Value) is var (largest, largestBytes)
                && largestBytes > Math.Max(4 * (own + bytes), 256 * KiB))
            {
                expected.Add(largest);
                held[largest] = 0;
            }

            bool isHeld = asking.TryHold(bytes, precedence);
            Assert.Equal(bytes <= Spare(own), isHeld);
            Assert.Equal(expected.ToHashSet(), [.. open.Where(static one => one.IsClosed)]);
            (refused, closed) = (refused + (isHeld ? 0 : 1), closed + open.RemoveAll(static one => one.IsClosed));
        }

        Assert.Equal(
            (refused, closed),
            (member.Report.Count(Limit.MemberMemory) + member.Report.Count(Limit.ConnectionMemory), member.Report.Count(Limit.Eviction)));
        Assert.True(refused > 10 && closed > 2, $"{refused} refused, {closed} closed");
    }

    private sealed class Client(ConnectionMemory memory, int tls)
    {
        public ConnectionMemory Memory => memory;

        public int Tls => tls;

        public long Held { get; set; }

        public long PartialFrame { get; set; }

        public long Buffered { get; set; }

        public long Scratch { get; set; }

        public long Evicted { get; set; }
    }

    private sealed class Call(Client client, CallMemory memory, bool isBrief)
    {
        public Client Client => client;

        public CallMemory Memory => memory;

        public bool IsBrief => isBrief;

        public int References { get; set; } = 1;

        /// <summary>For its request. The first KiB is part of the call's own charge.</summary>
        public long Charged { get; set; } = KiB;

        public long Held => KiB + Charged;

        public long Request { get; set; }

        public long Response { get; set; }
    }
}
