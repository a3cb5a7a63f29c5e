using System.Diagnostics;
using Grpc.Core;
using Veche.Server.Accounts;
using Veche.Server.Http;

namespace Veche.Server.Admission;

/// <summary>
/// Refuses a write for which there is no room before anybody has looked at it: to say no in the way in which a call fails costs a good part of what doing it
/// would, and is paid most often when there is least to pay with. For puts and deletions, by the share of the connection; what has users, or may only read, is
/// judged where that is known.
/// </summary>
internal sealed class EarlyRefusal(MemberContext member, WriteAdmission admission, CallMetrics metrics)
{
    public const string Put = "/etcdserverpb.KV/Put";
    public const string DeleteRange = "/etcdserverpb.KV/DeleteRange";

    private static readonly StatusCode Refusal = Errors.TooManyRequests().StatusCode;

    /// <summary>Whether a call is to be refused; then it is counted.</summary>
    /// <param name="method">What is called.</param>
    /// <param name="client">Whose connection it came on; null where nobody counts.</param>
    public bool Refuses(string method, ClientShare? client)
    {
        if (method is not (Put or DeleteRange) || member.Store.Auth.IsEnabled || client is null || !admission.RefusesAtOnce(client, Environment.TickCount64))
        {
            return false;
        }

        metrics.Begin(method, MethodType.Unary).End(Refusal, Stopwatch.GetTimestamp());
        member.Accounts.Add(client.Origin.NameOf(user: null), key: null, Traffic.Refused);
        return true;
    }
}
