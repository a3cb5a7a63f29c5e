using System.Net;
using System.Numerics;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;
using Veche.Replica.Peers;
using static Veche.Hosting.Tests.HostParts;

namespace Veche.Hosting.Tests;

/// <summary>What members write for each other is read back the same, and anything else is refused.</summary>
public sealed class PeerFormatTests
{
    private readonly Random _random = new(1);

    [Fact]
    public void A_greeting_keeps_four_addresses_and_all_identities_whatever_its_buffer_held_before()
    {
        var buffer = new SendBuffer();
        for (int run = 0; run < 30; run++)
        {
            var sent = new Greeting([.. Enumerable.Range(1, _random.Next(7)).Select(port => new DnsEndPoint(new string('h', _random.Next(1, 254)), port))])
            {
                Identities = [.. Enumerable.Range(1, run % 4).Select(id => new PeerIdentity(new((ulong)id), (ulong)_random.Next(), PeerStanding.Member))],
                FeatureLevel = (byte)run,
                ElectionTimeoutMs = 1000 * run,
            };
            buffer.Clear();
            buffer.GetSpan().Fill(0xFF);
            sent.Write(buffer);
            byte[] body = buffer.Written[Frames.HeaderLength..].ToArray();
            Assert.Equal(body.Length, BitConverter.ToInt32(buffer.Written.Span));

            // A later version's fields, one that looks like an address, an identity that is too short, and an empty level.
            Greeting read = Greeting.TryRead([.. body, 9, 17, .. "some-other-host:1"u8, 2, 1, 0, 3, 0, 9, 0])!;
            Assert.Equal(sent.Addresses.Take(4), read.Addresses);
            Assert.Equal(sent.Identities, read.Identities);
            Assert.Equal(run, read.FeatureLevel);
            Assert.Equal(1000 * run, read.ElectionTimeoutMs);
            Assert.Equal(Math.Min(4, sent.Addresses.Count + 1), Greeting.TryRead([.. body, 1, 3, .. "a:1"u8])!.Addresses.Count);
            Assert.All([1, 2], cut => Assert.Throws<InvalidDataException>(() => Greeting.TryRead(body.AsSpan(..^cut))));
        }

        Assert.Null(Greeting.TryRead(new byte[8]));
        Assert.NotNull(Greeting.TryRead(new byte[9]));
    }

    [Fact]
    public void An_address_has_a_host_and_a_port_or_a_file_and_at_most_255_bytes()
    {
        Assert.All(["a:1", "::1:65535", "unix://a", $"{new string('h', 253)}:1"], text => Assert.Equal(text, PeerAddresses.Format(PeerAddresses.Parse(text)!)));
        Assert.All(["", "1", ":1", "a:", "a:0", "a:+1", "a:65536", "unix://"], static text => Assert.Null(PeerAddresses.Parse(text)));
        Assert.Null(PeerAddresses.Format(new DnsEndPoint(new string('h', 254), 1)));
    }

    [Fact]
    public async Task A_snapshot_stands_at_a_real_entry_that_is_not_of_a_later_term_than_its_leader()
    {
        long[] values = [-1, 0, 1, 2];
        foreach ((long term, SnapshotPoint point) in from term in values from index in values from of in values select (term, PointAt(index, of)))
        {
            bool isValid = point.Position is { Index: > 0, Term: > 0 } && (term == 0 || term >= point.Position.Term);
            using var header = new MemoryStream(SnapshotTransfer.EncodeHeader(term, point));
            async Task ReceiveAsync() => Assert.Equal((term, point), await SnapshotTransfer.ReceiveAsync(header, static (_, _) => { }, default));
            await (isValid ? ReceiveAsync() : Assert.ThrowsAsync<InvalidDataException>(ReceiveAsync));
        }
    }

    [Fact]
    public void Blocks_of_any_size_are_read_in_pieces_of_any_size_and_nothing_behind_them()
    {
        static uint Crc32C(byte[] block) => ~block.Aggregate(uint.MaxValue, BitOperations.Crc32C);
        for (int run = 0; run < 60; run++)
        {
            byte[] image = new byte[run];
            _random.NextBytes(image);
            IEnumerable<byte> blocks = image.Chunk(_random.Next(1, 9))
                .SelectMany(static block => (byte[])[.. BitConverter.GetBytes(block.Length), .. BitConverter.GetBytes(Crc32C(block)), .. block]);
            using var wire = new MemoryStream([.. blocks, .. new byte[8], .. BitConverter.GetBytes(image.LongLength), 77]);
            using var reader = new SnapshotBlockReader(maxBlockBytes: 8, into => wire.ReadExactly(into.Span));
            Assert.Equal((0, 0), (reader.Read([]), wire.Position));
            byte[] read = new byte[run + 12];
            int total = 0;
            while (reader.Read(read, total, _random.Next(1, 12)) is > 0 and int count)
            {
                total += count;
            }

            Assert.Equal(image, read[..total]);
            Assert.Equal((-1, 77), (reader.ReadByte(), wire.ReadByte()));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_backup_that_is_cut_short_or_changed_anywhere_but_in_its_cluster_id_is_refused(bool hasTypes)
    {
        using var written = new MemoryStream();
        using var buffered = new BufferedStream(written);
        using var state = new CapturedState(new ScriptedState().Capture(), PointAt(7, term: 2, voters: 1));
        await ReplicaBackup.WriteAsync(buffered, 42, state, hasTypes ? new() { ["a"] = "b" } : [], default);
        byte[] backup = written.ToArray();
        Assert.Equal((hasTypes ? 2 : 1, 42), (BitConverter.ToInt32(backup, 8), BitConverter.ToInt64(backup, 12)));
        Assert.Equal(7, await ReplicaBackup.VerifyAsync(new MemoryStream(backup)));

        // The block that ends it has no content, and so no checksum either.
        foreach (int at in Enumerable.Range(0, backup.Length).Where(at => at is < 12 or >= 20 && backup.Length - at is <= 8 or > 12))
        {
            byte[] changed = [.. backup];
            changed[at] ^= 0x80;
            await Assert.ThrowsAsync<InvalidDataException>(() => ReplicaBackup.VerifyAsync(new MemoryStream(changed)));
            await Assert.ThrowsAsync<InvalidDataException>(() => ReplicaBackup.VerifyAsync(new MemoryStream(backup[..at])));
        }
    }

    [Theory]
    [InlineData(7, 5, false)]
    [InlineData(7, 6, true)]
    [InlineData(8, 5, true)]
    public async Task A_refused_member_is_told_to_keep_its_data_unless_the_other_has_committed_all_of_it(ulong writer, long lastIndex, bool keeps)
    {
        static Lineage By(ulong run) => Lineage.Empty.Append(new LogPosition(1, 2), run);
        var other = new MemberView(Voters(3), [], keeps ? Two : MemberId.None, Term: 2, CommitIndex: 5) { Lineage = By(7), LastIndex = 9, Summary = "theirs" };
        MemberView own = other with { Lineage = By(writer), CommitIndex = 0, LastIndex = lastIndex, Summary = "mine" };
        var bare = new PeerRefusal(PeerVerdict.Removed, Two, "peer");
        byte[] history = PeerRefusal.Write(other, forcedTerm: 0);
        using var connection = new MemoryStream();
        await connection.WriteAsync((byte[])[.. BitConverter.GetBytes(history.Length), .. history]);
        connection.Position = 0;

        PeerRefusal refusal = await bare.ExchangeHistoriesAsync(connection, new DnsEndPoint("peer", 1), own, default);
        Assert.Equal(("theirs", !keeps, keeps), (refusal.Summary, refusal.IsLeaderless, refusal.WhyKeep(own) is not null));
        Assert.Equal(writer != 7, connection.ToArray().AsSpan().EndsWith("mine"u8));
        Assert.All(Enumerable.Range(0, history.Length - 1 - sizeof(long)), length => Assert.NotNull(bare.WithHistory(history.AsMemory(0, length)).WhyKeep(own)));
    }

    [Fact]
    public void The_last_sixteen_refused_forks_are_shown_for_a_day_and_each_is_announced_once()
    {
        const long HourNs = 3_600_000_000_000;
        var forks = new RefusedForks();
        List<(string Text, int Hour)> model = [];
        for (int hour = 0; hour < 200; hour += _random.Next(4))
        {
            var peer = new MemberId((ulong)_random.Next(1, 25));
            string text = $"member {peer}, which has two lines";
            Assert.Equal(model.RemoveAll(known => known.Text == text) > 0 ? null : text, forks.Add(peer, "two \nlines", hour * HourNs));
            model = [.. model.TakeLast(15), (text, hour)];
            Assert.Equal(model.Where(known => hour - known.Hour < 24).Select(static known => known.Text), forks.At(hour * HourNs));
        }
    }
}
