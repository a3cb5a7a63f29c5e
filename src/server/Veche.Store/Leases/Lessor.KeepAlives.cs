using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Store.Leases;

/// <summary>Keep-alives that wait: they hold off the expiry, and wait only for the entries that could change their answer.</summary>
internal sealed partial class Lessor
{
    /// <summary>For a keep-alive that its caller drops without saying so.</summary>
    private const long MaxPendingNs = 60 * NanosecondsPerSecond;

    private const int MaxParsedBytes = 1024;

    private readonly Dictionary<long, (int Count, long UntilNs)> _pending = [];

    /// <summary>The last entry that may concern any lease.</summary>
    private long _lastCommonIndex;
    private long _lastRevocationIndex;

    /// <summary>What a new leader gives every lease on top.</summary>
    internal long ExtensionNs => _extensionNs;

    /// <summary>Takes note of a leader's entries, before any other member has them.</summary>
    internal void Appended(LogWrite write)
    {
        for (int i = 0; i < write.Entries.Count; i++)
        {
            Entry entry = write.Entries[i];
            if (entry.Kind == EntryKind.Command && entry.Data.Length > CommandHeader.Length)
            {
                Appended(entry.Data.Span[CommandHeader.Length..], entry.Index);
            }
        }
    }

    /// <summary>The last entry that may revoke a lease, or change who may renew it.</summary>
    internal long LastIndexConcerning(long id)
    {
        lock (_lock)
        {
            return Math.Max(_lastCommonIndex, _leases.GetValueOrDefault(id)?.RevocationIndex ?? _lastRevocationIndex);
        }
    }

    /// <summary>Answers as <see cref="Renew"/> does. After a success the lease does not expire before <see cref="EndKeepAlive"/>.</summary>
    internal long? BeginKeepAlive(long id, long nowNs, bool renews)
    {
        lock (_lock)
        {
            long? ttlSeconds = Find(id, nowNs, renews);
            if (ttlSeconds > 0)
            {
                _pending[id] = (_pending.GetValueOrDefault(id).Count + 1, _nowNs + MaxPendingNs);
            }

            return ttlSeconds;
        }
    }

    internal void EndKeepAlive(long id)
    {
        lock (_lock)
        {
            if (_pending.Remove(id, out (int Count, long UntilNs) pending) && pending.Count > 1)
            {
                _pending[id] = (pending.Count - 1, pending.UntilNs);
            }
        }
    }

    /// <summary>Null for one that is too large to parse here, or malformed.</summary>
    private static Command? TryParse(ReadOnlySpan<byte> command)
    {
        try
        {
            return command.Length <= MaxParsedBytes ? Command.Parser.ParseFrom(command) : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private void Appended(ReadOnlySpan<byte> command, long index)
    {
        // Fields are written in the order of their numbers, so the first byte tells the frequent commands, however large they are.
        int field = command[0] >> 3;
        if (field is Command.PutFieldNumber or Command.DeleteRangeFieldNumber or Command.TxnFieldNumber or Command.CompactFieldNumber
            or Command.LeaseGrantFieldNumber or Command.LeaseCheckpointFieldNumber)
        {
            return;
        }

        Command? parsed = TryParse(command);
        lock (_lock)
        {
            if (parsed?.LeaseRevoke is { } revocation)
            {
                _lastRevocationIndex = index;
                _leases.GetValueOrDefault(revocation.ID)?.RevocationIndex = index;
            }
            else if (parsed is null or { Auth.IssueToken: null } or { Standby: not null })
            {
                _lastCommonIndex = index;
            }
        }
    }

    /// <summary>Starts a lease's time anew while a keep-alive waits for it.</summary>
    private void RestartIfPending(Countdown lease)
    {
        if (_pending.TryGetValue(lease.Record.Id, out (int Count, long UntilNs) pending) && _nowNs < pending.UntilNs)
        {
            Restart(lease);
        }
    }
}
