using System.Collections.Concurrent;
using System.Text;
using Veche.Hosting.Threads;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>What a member tells of its code. Earlier versions of Veche leave both texts empty.</summary>
/// <param name="Offer">What it could activate.</param>
/// <param name="Build">See <see cref="TypedStateMachine.Build"/>.</param>
/// <param name="Objection">Why this code must not be activated; empty when nothing is known against it.</param>
internal sealed record CodeReport(Capabilities Offer, string Build, string Objection);

/// <summary>
/// Members tell each other of their code. A call has whether the callee is to inspect its state first (1 byte), and the caller's build in UTF-8. It is
/// answered with a <see cref="CodeReport"/>. Thread-safe.
/// </summary>
internal sealed class CodeExchange(ReplicaHost host, TypedStateMachine code, ReplicaHostOptions options) : IEngineCalls
{
    private readonly ConcurrentDictionary<MemberId, string> _builds = [];

    /// <summary>Used by the sweep alone.</summary>
    private readonly Dictionary<MemberId, Task> _introductions = [];
    private volatile string? _objection;

    public ReadOnlySpan<byte> Magic => "\0veche.capabilities.1\0"u8;

    /// <summary>This member's, from its last inspection; null for none.</summary>
    public string? Objection => code.AwaitsActivation ? _objection : null;

    public bool HasThisBuild(MemberId member) => _builds.TryGetValue(member, out string? build) && build == code.Build;

    public async ValueTask<byte[]> AnswerAsync(MemberId from, Stream request)
    {
        if (request.ReadByte() > 0)
        {
            await InspectAsync().ConfigureAwait(false);
        }

        return Answer(from, request);
    }

    public byte[] Answer(MemberId from, Stream request)
    {
        using var reader = new StreamReader(request);
        _builds[from] = reader.ReadToEnd();
        using var answer = new MemoryStream();
        using var writer = new BinaryWriter(answer);
        writer.Write(code.Offer.ToBytes());
        writer.Write(code.Build ?? string.Empty);
        writer.Write(Objection ?? string.Empty);
        return answer.ToArray();
    }

    /// <summary>It may serialize the whole state, so it is done only right before an activation.</summary>
    public Task InspectAsync() => LongWork.RunAsync(() => { _objection = CodeChanges.FindEarlyValue(code, code.ActiveVersion); });

    /// <summary>Null when the member does not answer in time.</summary>
    public async Task<CodeReport?> AskAsync(MemberId member, bool inspects = false)
    {
        byte[] request = [Convert.ToByte(inspects), .. Encoding.UTF8.GetBytes(code.Build ?? string.Empty)];
        CodeReport? report = await this.TryAskAsync(host, options, member, request, Read).ConfigureAwait(false);
        if (report is not null)
        {
            _builds[member] = report.Build;
        }

        return report;
    }

    /// <summary>A member's build is needed when that member is gone, so it is asked for ahead.</summary>
    public void Sweep(StepContext context)
    {
        foreach (MemberId member in code.RollsBack ? context.Others : [])
        {
            if (!_builds.ContainsKey(member) && host.IsConnected(member) && _introductions.GetValueOrDefault(member) is not { IsCompleted: false })
            {
                _introductions[member] = AskAsync(member);
            }
        }
    }

    /// <summary>Before its first command, so that the others do not take this process for the one before it. It waits for no more than a majority.</summary>
    public async Task IntroduceAsync()
    {
        MemberId[] others = code.RollsBack ? host.Context.Others : [];
        int told = 0;
        await foreach (Task<CodeReport?> call in Task.WhenEach(others.Where(host.IsConnected).Select(member => AskAsync(member))).ConfigureAwait(false))
        {
            if (await call.ConfigureAwait(false) is not null && 2 * ++told >= others.Length)
            {
                return;
            }
        }
    }

    private static CodeReport Read(Stream answer)
    {
        var offer = Capabilities.Read(answer);
        using var reader = new BinaryReader(answer);
        return answer.Position == answer.Length ? new(offer, string.Empty, string.Empty) : new(offer, reader.ReadString(), reader.ReadString());
    }
}
