namespace Veche.Lab.Systems.Cassandra;

/// <summary>What a replica has promised and accepted for each partition. Durable before it answers.</summary>
internal sealed class PaxosReplica
{
    private readonly Dictionary<string, (long Promised, long AcceptedBallot, Cell? Accepted)> _partitions = new(StringComparer.Ordinal);

    /// <summary>Takes a prepare or a proposal.</summary>
    /// <returns>What has to be durable, and the answer.</returns>
    public (object Record, Message Answer) Take(Message message, Func<string, Cell?> now)
    {
        switch (message)
        {
            case PaxosPrepare prepare:
                (long promised, long ballot, Cell? accepted) = _partitions.GetValueOrDefault(prepare.Key);
                bool isGranted = prepare.Ballot > promised;
                _partitions[prepare.Key] = (Math.Max(promised, prepare.Ballot), ballot, accepted);
                return (
                    new Partition(prepare.Key, _partitions[prepare.Key]),
                    new PaxosPromise(prepare.Id, prepare.Ballot, isGranted, promised, ballot, accepted, now(prepare.Key)));
            case PaxosPropose propose:
                string key = propose.Key;
                bool isAccepted = propose.Ballot >= _partitions.GetValueOrDefault(key).Promised;
                if (isAccepted)
                {
                    _partitions[key] = (propose.Ballot, propose.Ballot, propose.Cell);
                }

                return (
                    new Partition(key, _partitions.GetValueOrDefault(key)),
                    new PaxosAccepted(propose.Id, propose.Ballot, isAccepted, _partitions.GetValueOrDefault(key).Promised));
            default:
                throw new ArgumentException(message.Text, nameof(message));
        }
    }

    /// <summary>Takes back a record of the journal.</summary>
    public void Redo(object record)
    {
        if (record is Partition partition)
        {
            _partitions[partition.Key] = partition.State;
        }
    }

    private sealed record Partition(string Key, (long Promised, long AcceptedBallot, Cell? Accepted) State);
}
