using Veche.Log;
using Veche.Server.Audit;

namespace Veche.Server.Tests.Audit;

/// <summary>Random trails, torn writes and damage. The model is the list of what was written.</summary>
public sealed class AuditModelTests : IDisposable
{
    private const int FileBytes = 700;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-audit-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Verification_misses_exactly_what_no_trail_has_and_finds_every_disagreement()
    {
        for (int seed = 0; seed < 40; seed++)
        {
            var random = new Random(seed);
            Written[] trails = [.. Enumerable.Range(0, random.Next(1, 4)).Select(member => Write(random, $"{member}"))];

            var verified = AuditVerification.Of([.. trails.Select(trail => Save(trail.Disk))]);

            var told = trails.SelectMany(static trail => trail.Entries).ToLookup(static entry => entry.Key, static entry => entry.Value);
            Assert.Equal("c", verified.Cluster);
            Assert.Equal(
                Enumerable.Sequence(told.Min(static entry => entry.Key), trails.Max(static trail => trail.Last), 1).Where(index => !told.Contains(index)),
                verified.Missing.SelectMany(static gap => Enumerable.Sequence(gap.From, gap.Through, 1)));
            Assert.Equal(
                told.Where(static entry => entry.Distinct().Count() > 1).Select(static entry => $"index {entry.Key}").ToHashSet(),
                verified.Findings.Select(static finding => finding.Split(':')[0]).ToHashSet());
            Assert.Equal(
                trails.Select(static (trail, member) => ($"{member}", trail.Entries.Keys.Min(), trail.Last, (long)trail.Entries.Count)),
                verified.Trails.Select(static trail => (trail.Member, trail.First, trail.Last, trail.Entries)));
            Assert.Equal(trails.Select(static trail => trail.Gaps), verified.Trails.Select(static trail => trail.Gaps.ToList()));
        }
    }

    [Fact]
    public void Any_changed_byte_is_a_finding_with_its_line_whichever_trail_comes_first()
    {
        for (int seed = 0; seed < 40; seed++)
        {
            var random = new Random(seed);
            MemoryDisk disk = Write(random).Disk;
            string intact = Save(disk), name = disk.List()[random.Next(disk.List().Count)];
            byte[] bytes = disk.ReadAll(name);
            int at = random.Next(bytes.Length - 1);
            bytes[at] ^= (byte)(1 << random.Next(8));
            disk.Replace(name, bytes);
            string damaged = Save(disk), place = $"{Path.Combine(damaged, name)}, line {bytes.AsSpan(0, at).Count((byte)'\n') + 1}:";

            Assert.StartsWith(place, Assert.Single(AuditVerification.Of([intact, damaged]).Findings), StringComparison.Ordinal);
            Assert.StartsWith(place, Assert.Single(AuditVerification.Of([damaged, intact]).Findings), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_torn_write_loses_no_whole_line_and_the_trail_goes_on_after_the_last()
    {
        for (int seed = 0; seed < 60; seed++)
        {
            var random = new Random(seed);
            MemoryDisk disk = Write(random).Disk;
            string name = disk.List()[^1];
            byte[] bytes = disk.ReadAll(name);
            disk.Replace(name, [.. bytes[..random.Next(bytes.Length)], .. new byte[random.Next(2) * 500]]);
            List<AuditLine> whole = Read(disk);

            using AuditTrail trail = Open(disk);
            Assert.Equal((whole.LastOrDefault()?.Through + 1 ?? 1, null), (trail.NextIndex, trail.Damage));
            Append(trail);

            Assert.Equal(whole, Read(disk)[..^1]);
            Assert.All(disk.List(), file => Assert.Equal((byte)'\n', disk.ReadAll(file)[^1]));
        }
    }

    [Fact]
    public void After_a_failed_sync_the_trail_ends_where_it_was_durable()
    {
        for (int later = 0; later < 12; later++)
        {
            Written written = Write(new Random(later));
            List<AuditLine> saved = Read(written.Disk);
            TrailPosition durable;
            using (AuditTrail failed = Open(written.Disk))
            {
                durable = failed.Durable;
                Assert.Equal((written.Durable, false), (durable, failed.IsNew));
                for (int i = 0; i < later; i++)
                {
                    Append(failed);
                }
            }

            using var trail = AuditTrail.Open(written.Disk, "c", "0", TimeProvider.System, FileBytes, durable);

            Assert.Equal(written.Last + 1, trail.NextIndex);
            Assert.Equal(saved, Read(written.Disk));
            Assert.Equal(written.Disk.List(), written.Disk.Crash(static () => false).List());
        }
    }

    [Theory]
    [InlineData("\n")]
    [InlineData("\0\0\n")]
    [InlineData("# copied\n")]
    [InlineData("x")]
    public void A_file_with_entries_is_never_deleted_for_its_first_line(string before)
    {
        MemoryDisk disk = Write(new Random(1)).Disk;
        string name = disk.List()[^1];
        byte[] changed = [.. B(before), .. disk.ReadAll(name)];
        disk.Replace(name, changed);

        Assert.StartsWith($"line 1 of {name}", Assert.Throws<InvalidDataException>(() => Open(disk)).Message, StringComparison.Ordinal);
        Assert.Equal(changed, disk.ReadAll(name));
    }

    [Theory]
    [InlineData("audit-0000000000000000000x.jsonl")]
    [InlineData("audit-x0000000000000000009.jsonl")]
    [InlineData("audit-00000000000000000099.1.jsonl")]
    [InlineData("audit-00000000000000000099.jsonx")]
    [InlineData("other-00000000000000000099.jsonl")]
    public void Other_files_in_the_directory_are_left_alone(string name)
    {
        Written written = Write(new Random(1));
        written.Disk.Open(name).Dispose();

        using AuditTrail trail = Open(written.Disk);

        Assert.Equal((written.Last + 1, true), (trail.NextIndex, written.Disk.Exists(name)));
    }

    [Fact]
    public void An_index_that_is_skipped_without_a_gap_is_a_finding_although_all_hashes_are_right()
    {
        Written written = Write(new Random(1));
        using AuditTrail trail = Open(written.Disk);
        trail.Append(99, """{"index":99}""", null);
        trail.Sync();

        Assert.Contains($"index {written.Last + 1} was expected", Assert.Single(AuditVerification.Of([Save(written.Disk)]).Findings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_damaged_file_is_kept_once_before_its_lines_are_rewritten()
    {
        MemoryDisk disk = Write(new Random(1)).Disk;
        string name = disk.List()[^1];
        byte[] damaged = disk.ReadAll(name);
        damaged[^10] ^= 1;
        disk.Replace(name, damaged);

        Open(disk).Dispose();
        using AuditTrail trail = Open(disk);
        Append(trail);

        MemoryDisk after = disk.Crash(static () => false);
        Assert.Equal(damaged, after.ReadAll(Assert.Single(after.List(), static file => !AuditTrail.IsFileOfTrail(file))));
        Assert.Empty(AuditVerification.Of([Save(after)]).Findings);
    }

    [Fact]
    public void Trails_of_two_clusters_are_not_compared()
    {
        var other = new MemoryDisk();
        using var trail = AuditTrail.Open(other, "other", "0", TimeProvider.System);
        Append(trail);

        Assert.Throws<ArgumentException>(() => AuditVerification.Of([Save(Write(new Random(1)).Disk), Save(other)]));
    }

    private static AuditTrail Open(MemoryDisk disk, string member = "0") => AuditTrail.Open(disk, "c", member, TimeProvider.System, FileBytes);

    private static string Append(AuditTrail trail, int term = 1)
    {
        string entry = $$"""{"index":{{trail.NextIndex}},"term":{{term}}}""";
        trail.Append(trail.NextIndex, entry, null);
        trail.Sync();
        return entry;
    }

    private static Written Write(Random random, string member = "0")
    {
        var written = new Written(new MemoryDisk(canCrash: true), [], [], 0, default);
        using AuditTrail trail = Open(written.Disk, member);
        for (int lines = random.Next(12); lines > 0 || written.Entries.Count == 0; lines--)
        {
            if (random.Next(3) == 0)
            {
                written.Gaps.Add(new AuditGap(trail.NextIndex, trail.NextIndex + random.Next(4), "away"));
                trail.AppendGap(written.Gaps[^1].Through, "away");
            }
            else
            {
                written.Entries.Add(trail.NextIndex, Append(trail, term: random.Next(10) == 0 ? 2 : 1));
            }
        }

        trail.Sync();
        return written with { Last = trail.NextIndex - 1, Durable = trail.Durable };
    }

    private List<AuditLine> Read(MemoryDisk disk) => [.. AuditReader.Read(Save(disk)).Where(static line => line.Kind != AuditLineKind.Head)];

    private string Save(MemoryDisk disk)
    {
        string directory = Directory.CreateDirectory(Path.Combine(_directory, Path.GetRandomFileName())).FullName;
        foreach (string name in disk.List())
        {
            File.WriteAllBytes(Path.Combine(directory, name), disk.ReadAll(name));
        }

        return directory;
    }

    private sealed record Written(MemoryDisk Disk, Dictionary<long, string> Entries, List<AuditGap> Gaps, long Last, TrailPosition Durable);
}
