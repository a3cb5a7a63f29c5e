using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Veche.Api.Commands;
using Veche.Hosting;

namespace Veche.Server.Http;

/// <summary>
/// etcd 3.7's <c>etcd_server_request_duration_seconds</c>, with its labels and buckets. Only the first request of a type and outcome allocates. Every
/// <c>startedAt</c> is a <see cref="Stopwatch"/> timestamp.
/// </summary>
internal sealed class RequestDurations
{
    private const string Name = "etcd_server_request_duration_seconds";

    private readonly Outcomes _range = new("Range");
    private readonly Outcomes _readOnlyTxn = new("ReadonlyTxn");

    /// <summary>By the command's field number, with that of an auth command above it.</summary>
    private readonly ConcurrentDictionary<int, Outcomes> _proposals = new();

    /// <summary>A range has ended. Its time includes the wait for ReadIndex.</summary>
    public void RangeEnded(bool succeeded, long startedAt) => _range.Observe(succeeded, startedAt);

    /// <summary>A read-only transaction has ended. As in etcd, its time starts after the wait for ReadIndex.</summary>
    public void ReadOnlyTxnEnded(bool succeeded, long startedAt) => _readOnlyTxn.Observe(succeeded, startedAt);

    /// <summary>A proposal has ended. As in etcd, a command that the store answered with an error counts as a success: the log did its part.</summary>
    public void ProposalEnded(Command command, bool succeeded, long startedAt) => _proposals
        .GetOrAdd(
            (int)command.BodyCase | ((int)(command.Auth?.BodyCase ?? AuthCommand.BodyOneofCase.None) << 16),
            static (_, first) => new Outcomes(ApplyTimer.NameOf(first.BodyCase, first.Auth?.BodyCase ?? AuthCommand.BodyOneofCase.None)),
            command)
        .Observe(succeeded, startedAt);

    public void AppendTo(StringBuilder text)
    {
        HistogramText.AppendHead(text, Name, "How long reads and proposals took in this member, by type.", "histogram");
        foreach (Outcomes outcomes in _proposals.Values.Append(_range).Append(_readOnlyTxn).OrderBy(static outcomes => outcomes.Type, StringComparer.Ordinal))
        {
            HistogramText.AppendSeries(text, Name, $"success=\"false\",type=\"{outcomes.Type}\"", outcomes.Failed);
            HistogramText.AppendSeries(text, Name, $"success=\"true\",type=\"{outcomes.Type}\"", outcomes.Succeeded);
        }
    }

    private sealed class Outcomes(string type)
    {
        public string Type => type;

        public DurationHistogram Succeeded { get; } = new();

        public DurationHistogram Failed { get; } = new();

        public void Observe(bool succeeded, long startedAt) =>
            (succeeded ? Succeeded : Failed).Observe(Stopwatch.GetElapsedTime(startedAt).Ticks * TimeSpan.NanosecondsPerTick);
    }
}
