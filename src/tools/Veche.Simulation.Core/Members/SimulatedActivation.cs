using Veche.Raft;
using Veche.Replica;

namespace Veche.Simulation.Members;

/// <summary>The engine's calls between members, and an attempt of the <see cref="ActivationDriver"/>, by events.</summary>
internal static class SimulatedActivation
{
    /// <summary>Call or answer may be lost or come twice. An answer reaches only the process that has called.</summary>
    public static void Call<T>(this MemberHost from, MemberId member, Func<MemberHost, T> answer, Action<T> answered)
    {
        int process = from.Incarnation;
        if (from.Cluster.Route(from, member) is { } to)
        {
            Carry(from, to, () =>
            {
                T given = answer(to);
                Carry(to, from, () =>
                {
                    if (from.Incarnation == process)
                    {
                        answered(given);
                    }
                });
            });
        }
    }

    public static void TryActivate(
        this MemberHost host, ActivationDriver driver, Func<MemberHost, TypedStateMachine> codeAt, bool isOrdered = false) => host.Confirm(() =>
    {
        Dictionary<MemberId, Capabilities?> answers = [];
        Array.ForEach(host.Context.Others, other => host.Call(other, callee => codeAt(callee).Own, own => answers[other] = own));
        host.After(host.Plan.ElectionTimeoutMs * 1_000_000L, () =>
        {
            if (driver.Answered(host.Context, answers, answers.ContainsKey, isNeeded: false, isOrdered).Command is { } activation)
            {
                host.Propose(activation.Memory, static _ => { });
            }
        });
    });

    private static void Carry(MemberHost from, MemberHost to, Action arrives)
    {
        if (from == to)
        {
            to.After(0, arrives);
        }
        else
        {
            from.Cluster.World.Delivery.Call(from, to, () => to.After(0, arrives));
        }
    }
}
