using Veche.Raft;

namespace Veche.Replica;

/// <summary>The activation to propose, if any, and the member that keeps the rest of this code from being activated, if any.</summary>
internal sealed record ActivationStep(CommandBuffer? Command, VersionObstacle<MemberId, Capabilities>? Obstacle)
{
    public bool IsHeld { get; init; }
}

/// <summary>Decides when the members are asked what their code has, and what their answers activate. Not thread-safe.</summary>
internal sealed class ActivationDriver(TypedStateMachine stateMachine, long startNs, bool holds = false)
{
    /// <summary>The leader asks this often while something is not active.</summary>
    private const long IntervalNs = 250_000_000;

    private long _askedNs = startNs;

    /// <summary>Only an operator's call activates anything. The first activation is not held: it notes what the cluster runs.</summary>
    private bool IsHeld => (holds && stateMachine.Active is not null) || stateMachine.HasFailedActivation;

    public static string NameOfScript(string script, string hash) => $"{script} with the hash {hash}";

    /// <summary>True when the other members are to be asked now.</summary>
    public bool Tick(StepContext context)
    {
        bool isDue = context.Leads && !IsHeld && stateMachine.AwaitsActivation && context.NowNs - _askedNs >= IntervalNs;
        _askedNs = isDue ? context.NowNs : _askedNs;
        return isDue;
    }

    /// <param name="context">After the answers, so that a member that has joined meanwhile counts as silent.</param>
    /// <param name="answers">Null or missing for a member that gave none.</param>
    /// <param name="isConnected">A silent member that is connected runs an earlier version of Veche.</param>
    /// <param name="isNeeded">A command waits for the activation.</param>
    /// <param name="isOrdered">By an operator. It is not held, and activates all of this code or nothing.</param>
    public ActivationStep Answered(
        StepContext context, IReadOnlyDictionary<MemberId, Capabilities?> answers, Func<MemberId, bool> isConnected, bool isNeeded, bool isOrdered)
    {
        // Only now is the state up to date, which tells whether this is the first activation.
        if (IsHeld && !isOrdered)
        {
            return new ActivationStep(Command: default, Obstacle: null) { IsHeld = true };
        }

        // A corrected migration would succeed at the members that have it, and fail at the others.
        if (context.Others.FirstOrDefault(other => HasOtherScript(answers.GetValueOrDefault(other))) is { IsNone: false } differing)
        {
            return new ActivationStep(Command: default, new(differing, answers[differing]));
        }

        Capabilities own = stateMachine.Own;
        List<VersionObstacle<MemberId, Capabilities>> obstacles =
            VersionGate.Obstacles(context.Others.Select(other => (other, answers.GetValueOrDefault(other))), theirs => theirs.Includes(own));
        if (stateMachine.IsUnused && (isNeeded || own.Version > 1 || own.HasContext))
        {
            // A new cluster starts with the newest rules, and need not wait for a member that has not started yet.
            obstacles.RemoveAll(obstacle => obstacle.Version is null && !isConnected(obstacle.Member));
        }

        if (obstacles.Find(obstacle => obstacle.Version is null || isOrdered) is { } blocking)
        {
            return new ActivationStep(Command: default, blocking);
        }

        return new ActivationStep(stateMachine.Activation([own, .. answers.Values.OfType<Capabilities>()]), obstacles.FirstOrDefault());
    }

    /// <summary>Earlier versions of Veche name no scripts.</summary>
    private bool HasOtherScript(Capabilities? theirs) => theirs is not null && stateMachine.ComparedScripts.Any(script => theirs.Names.Any(
        name => name.StartsWith(NameOfScript(script.Path, string.Empty), StringComparison.Ordinal) && name != NameOfScript(script.Path, script.Value)));
}
