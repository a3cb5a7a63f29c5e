using Veche.Api;
using Veche.Api.Commands;
using Veche.Archive;
using Veche.Hosting.Archiving;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using Veche.Server.Archiving;
using Veche.Server.Tests.Auth;
using Veche.Store;

namespace Veche.Server.Tests.Archiving;

/// <summary>Archives that two clusters have used, written by hand. Production is writer 1 and has the entries 1 and 2; writer 2 may be its clone.</summary>
public sealed class ArchiveChoiceTests : IDisposable
{
    private static readonly Lineage Shared = Lineage.Empty.Append(new LogPosition(1, 1), runId: 1);
    private static readonly string First = ArchiveName.NewStretch(1000, 1), Doubted = ArchiveName.Unconfirmed(ArchiveName.NewStretch(2000, 2));

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-choice-").FullName;
    private readonly ArchiveName _end;

    public ArchiveChoiceTests()
    {
        _end = WriteBase(First, index: 2);
        WriteClaim(Claim(1, new History(Shared, 2)).Granted(epoch: 1, end: "", isUnconfirmed: false));
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task An_unconfirmed_timeline_is_restored_only_by_name_and_a_disowned_one_leaves_a_gap()
    {
        ArchiveName clones = WriteBase(Doubted, index: 5);
        WriteClaim(Claim(2, Continued(runId: 2)).Granted(epoch: 2, $"{_end}", isUnconfirmed: true));
        Assert.Matches($"Choose --timeline {Doubted} .* or --timeline {First} for the earlier owner's.* set-owner .* 0000000000000002 ", Restore(default));
        Assert.Equal(("6", "3", "3"), (Restore(new() { Timeline = Doubted }), Restore(new() { Timeline = First }), Restore(new(3, null))));
        Assert.StartsWith("a restore needs a choice", Assert.Single(Verify().Findings), StringComparison.Ordinal);

        WriteClaim(Claim(3, Continued(runId: 3)) with { Rank = (2, 0) });
        using (var archive = ArchiveReader.Open(_directory, null))
        {
            string choices = (await Assert.ThrowsAsync<InvalidDataException>(() => archive.SetOwnerAsync("0000000000000001", default))).Message;
            Assert.EndsWith(": 0000000000000003 is writer 3; 0000000000000002 is writer 2", choices, StringComparison.Ordinal);
            await archive.SetOwnerAsync("0000000000000003", default);
        }

        string last = ArchiveName.NewStretch(3000, 3);
        WriteBase(last, index: 6);
        Assert.Equal("7", Restore(default));
        Assert.Matches($"--timeline {First} for the earlier owner's.* or --timeline {last} for the owner's after it[^`]*$", Restore(new(clones.Revision, null)));
        Assert.Matches(@"\(index 2\) and .* \(index 6\)", Assert.Single(Verify().Gaps));
    }

    [Fact]
    public async Task A_moved_cluster_that_is_confirmed_leaves_no_gap_behind_its_unconfirmed_timeline()
    {
        WriteBase(Doubted, index: 3);
        WriteClaim(Claim(2, Continued(runId: 2)).Granted(epoch: 2, $"{_end}", isUnconfirmed: true));
        using (var archive = ArchiveReader.Open(_directory, null))
        {
            await archive.SetOwnerAsync("0000000000000002", default);
        }

        WriteBase(ArchiveName.NewStretch(3000, 2), index: 4);
        Assert.Equal("5", Restore(default));
        Assert.Empty(Verify().Gaps.Concat(Verify().Findings));
    }

    [Fact]
    public void A_claim_that_the_owner_has_not_answered_puts_only_what_it_lacks_in_doubt()
    {
        WriteBase(First, index: 1);
        WriteClaim(Claim(2, new History(Shared.Append(new LogPosition(2, 2), runId: 2), 2)) with { Rank = (1, 2) });
        Assert.Matches($"timeline {First} may be of a clone .* has not answered its claim.* set-owner '?{_directory}", Restore(default));
        Assert.Contains("may be of a clone", Restore(new(3, null)), StringComparison.Ordinal);
        Assert.Equal(("2", "3"), (Restore(new(2, null)), Restore(new() { Timeline = First })));
    }

    [Fact]
    public async Task The_first_writer_of_an_empty_archive_stays_in_doubt_when_an_older_history_gets_the_archive()
    {
        WriteClaim(Claim(1, new History(Shared, 2)).Granted(epoch: 1, end: "", isUnconfirmed: false) with { FirstIndex = 2 });
        WriteClaim(Claim(2, new History(Shared.Append(new LogPosition(2, 2), runId: 2), 2)) with { Rank = (1, 1) });
        Assert.Contains("may be of a clone", Restore(default), StringComparison.Ordinal);
        using (var archive = ArchiveReader.Open(_directory, null))
        {
            await archive.SetOwnerAsync("0000000000000002", default);
        }

        WriteBase(ArchiveName.NewStretch(3000, 2), index: 4);
        Assert.Equal("5", Restore(default));
        Assert.Contains("writer 2 has owned the archive with another history", Restore(new(3, null)), StringComparison.Ordinal);
        Assert.Single(Directory.GetFiles(_directory, "owner-00000002-*", SearchOption.AllDirectories));
    }

    [Fact]
    public void A_damaged_claim_fails_the_verification_and_a_restore_warns_of_it()
    {
        string claim = Assert.Single(Directory.GetFiles(_directory, "owner-*", SearchOption.AllDirectories));
        File.WriteAllBytes(claim, new byte[100]);
        string finding = Assert.Single(Verify().Findings);
        Assert.Contains($"{Path.GetFileName(claim)} is damaged", finding, StringComparison.Ordinal);

        using var archive = ArchiveReader.Open(_directory, null);
        using var store = KeyValueStore.Open(new StoreOptions());
        Assert.Equal([finding], archive.Restore(store, default).Warnings);
    }

    [Fact]
    public async Task A_claim_that_is_replaced_after_the_listing_is_read_under_its_new_name()
    {
        using var storage = new DirectoryStorage(_directory);
        var claims = new ArchiveClaims(storage, 7);
        IReadOnlyList<string> listing = await claims.ListAsync(default);
        File.Delete(Path.Combine(_directory, Assert.Single(listing)));
        ArchiveClaim successor = Claim(2, Continued(runId: 2)).Granted(epoch: 2, $"{_end}", isUnconfirmed: false);
        WriteClaim(successor);

        await claims.LoadAsync(listing, default);
        Assert.Equal(successor.Name, Assert.Single(claims.All).Name);
    }

    private static History Continued(ulong runId) => new(Shared.Append(new LogPosition(3, 2), runId), 3);

    private static ArchiveClaim Claim(ulong writer, History history) => new(writer, $"writer {writer}", $"place {writer}", AnswerMs: 1) { History = history };

    /// <summary>The revision, or why there is none.</summary>
    private string Restore(ArchiveTarget target)
    {
        using var archive = ArchiveReader.Open(_directory, null);
        using var store = KeyValueStore.Open(new StoreOptions());
        try
        {
            return $"{archive.Restore(store, target).Revision}";
        }
        catch (InvalidDataException refusal)
        {
            return refusal.Message;
        }
    }

    private ArchiveVerification Verify()
    {
        using var archive = ArchiveReader.Open(_directory, null);
        return ArchiveVerification.Of(archive, static () => new VerifiedStore());
    }

    private void WriteClaim(ArchiveClaim claim) => Write($"{ArchiveName.ClusterPrefix(7)}owner/{claim.Name}", claim.Write());

    /// <summary>Each entry puts a key, so the revision is one more than the index.</summary>
    private ArchiveName WriteBase(string timeline, int index)
    {
        using var member = new LaggingMember();
        for (int i = 0; i < index; i++)
        {
            member.Apply(new Command { Put = new PutRequest { Key = B("k") } });
        }

        using IStateImage image = member.Store.Capture(out long revision);
        using var state = new MemoryStream();
        image.WriteTo(state);
        var name = new ArchiveName
        {
            ClusterId = 7,
            Stretch = timeline,
            Kind = ArchiveKind.BaseEnd,
            First = index,
            Last = image.Applied,
            Revision = revision,
            TimeMs = index * 1000,
            Writer = 1,
        };
        Write($"{name}", ObjectFormat.Encode(name, state.ToArray(), null, new byte[ObjectFormat.NonceLength]));
        return name;
    }

    private void Write(string name, byte[] content)
    {
        string path = Path.Combine(_directory, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, content);
    }
}
