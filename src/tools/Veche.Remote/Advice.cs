using Grpc.Core;

namespace Veche.Remote;

/// <summary>Failures in words that say what to do next.</summary>
internal static class Advice
{
    private const string StartOthers = "`veche status` shows which members are down: start enough of them for a majority, and service resumes automatically.";

    /// <param name="failures">What went wrong at each endpoint.</param>
    /// <param name="leaderless">An endpoint that answers and knows no leader, if that is the reason.</param>
    public static CommandFailedException NobodyAnswers(IReadOnlyDictionary<string, string> failures, string? leaderless = null)
    {
        if (failures.FirstOrDefault(static failure => Veche.Client.Transport.CallFailure.IsNotPrimary(failure.Value)) is { Key: not null } standby)
        {
            return NoPrimary(standby.Key, standby.Value, failures);
        }

        leaderless ??= failures.FirstOrDefault(static failure => failure.Value.Contains("no leader", StringComparison.Ordinal)).Key;
        if (leaderless is not null)
        {
            string down = string.Join("; ", failures.Where(failure => failure.Key != leaderless).Select(static failure => $"{failure.Key}: {failure.Value}"));
            return new CommandFailedException(
                ExitCode.Unreachable,
                $"the cluster has no leader: {leaderless} answers, and reaches too few of the others{(down.Length > 0 ? $" ({down})" : string.Empty)}. {StartOthers} "
                + "`veche get --serializable` reads a member's own state, which may be stale.");
        }

        string tried = string.Join("; ", failures.Select(static failure => $"{failure.Key}: {failure.Value}"));
        string next = failures.Values.Any(static text => text.Contains("TLS", StringComparison.Ordinal)) ? "Check --cacert, --cert and --key."
            : failures.Values.Any(static text => text.Contains("certificate", StringComparison.Ordinal))
                ? "Check this machine's clock, or replace the certificate: see docs/runbooks.md#a-certificate-expires."
            : failures.Values.Any(static text => text.Contains("plain text", StringComparison.Ordinal)) ? "Use http:// in --endpoints."
            : failures.Values.Any(static text => text.Contains("learner", StringComparison.Ordinal)) ? "A learner does not serve this: add a voter to --endpoints."
            : "Is a member running there, and does it speak http or https as asked? --endpoints names others.";
        if (failures.Any(MayHaveRefusedCertificate))
        {
            next += " A member also closes the connection when the client certificate (--cert) is missing, revoked or lacks its intermediates.";
        }

        return new CommandFailedException(ExitCode.Unreachable, $"no endpoint answers ({tried}). {next}");
    }

    /// <summary>Such a refusal shows only as a closed connection, in words that depend on when it is noticed.</summary>
    private static bool MayHaveRefusedCertificate(KeyValuePair<string, string> failure) =>
        failure.Key.StartsWith("https:", StringComparison.Ordinal)
        && !Array.Exists(["connection refused", "in time", "plain text", "certificate"], words => failure.Value.Contains(words, StringComparison.Ordinal));

    private static CommandFailedException NoPrimary(string endpoint, string refusal, IReadOnlyDictionary<string, string> failures)
    {
        string[] others = [.. failures.Where(static failure => !Veche.Client.Transport.CallFailure.IsNotPrimary(failure.Value))
            .Select(static failure => $"{failure.Key}: {failure.Value}")];
        string stale = refusal == Store.Standby.StandbyErrors.NotPrimary.Message ? " `veche get --consistency stale` reads its own state." : string.Empty;
        string text = $"{endpoint}: {WithoutName(refusal)}.{stale}";
        return others.Length == 0 ? new(ExitCode.Refused, text) : new(ExitCode.Unreachable, $"{text} Other endpoints failed ({string.Join("; ", others)}).");
    }

    public static CommandFailedException OutcomeUnknown(string endpoint, string why, string? token = null, string? leaderless = null) => new(
        ExitCode.OutcomeUnknown,
        $"outcome unknown: {endpoint} was asked, and did not answer ({why}). The write may have happened, or may still happen. Read before you retry it (`veche get KEY`, `veche member list`, `veche lease list`); retry at once only if the write is idempotent."
        + (token is null ? string.Empty : $" Or ask for its outcome: veche outcome {token}")
        + (leaderless is null ? string.Empty : $" The cluster has no leader now. {StartOthers}"));

    /// <summary>A member's own refusals begin with the program's name, which does not belong inside a sentence.</summary>
    public static string WithoutName(string message) => message.StartsWith("veche: ", StringComparison.Ordinal) ? message["veche: ".Length..] : message;

    public static CommandFailedException Of(RpcException exception, Need need, string endpoint, string? user)
    {
        string detail = exception.Status.Detail;
        (int code, string next) = detail switch
        {
            "etcdserver: permission denied" => (ExitCode.NotAllowed, user is null
                ? "No user was named: add --user NAME."
                : $"User '{user}' may not do this; `veche user get {user}` shows the roles. Root can allow it: {need.Grant(user)}"),
            "etcdserver: user name is empty" => (ExitCode.NotAllowed, "Authentication is on, and no user was named: add --user NAME."),
            "etcdserver: authentication failed, invalid user ID or password" =>
                (ExitCode.NotAllowed, $"Is '{user}' the right name, and the password too? Root can set another: veche user passwd {user}"),
            "auth: authentication failed, password was given for no password user" =>
                (ExitCode.NotAllowed, $"User '{user}' has no password: leave out --user, and pass its certificate with --cert and --key."),
            "etcdserver: user name not found" => (ExitCode.NotAllowed, "`veche user list` lists the users."),
            "etcdserver: mvcc: database space exceeded" => (ExitCode.Refused, "`veche status` says why. If the quota is used up: delete, `veche compact current --physical`, then `veche alarm disarm`. Otherwise the disk of this member is full: free some space, and writes resume automatically. See docs/runbooks.md."),
            "etcdserver: mvcc: required revision has been compacted" when need == Need.Compaction =>
                (ExitCode.Refused, "The history is already compacted to that revision or a later one."),
            "etcdserver: mvcc: required revision is a future revision" when need == Need.Compaction =>
                (ExitCode.Refused, "The store has not reached that revision. `veche compact current` compacts to the latest."),
            "etcdserver: mvcc: required revision has been compacted" => (ExitCode.Refused, "Ask for a newer one, or leave out --rev."),
            "etcdserver: mvcc: required revision is a future revision" =>
                (ExitCode.Refused, "The store has not reached that revision; leave out --rev, or `veche watch` from it."),
            "etcdserver: requested lease not found" => (ExitCode.Refused, "It has expired or was revoked; `veche lease list` lists the leases."),
            "etcdserver: member not found" => (ExitCode.Refused, "`veche member list` lists the members."),
            "etcdserver: unhealthy cluster" => (ExitCode.Refused, "Not all voters have been connected for five seconds; `veche status` shows which are down. First remove a member that is lost for good, or use `veche member replace`."),
            "etcdserver: re-configuration failed due to not enough started members" =>
                (ExitCode.Refused, "The change would leave too few running members; start those that were added first."),
            "etcdserver: can only promote a learner member which is in sync with leader" =>
                (ExitCode.Refused, "It has not caught up: start it if it does not run, or wait."),
            "etcdserver: too many requests" => (ExitCode.Refused, "The member is overloaded: retry in a moment."),
            _ => (exception.StatusCode is StatusCode.Unauthenticated or StatusCode.PermissionDenied ? ExitCode.NotAllowed
                : CallFailure.HasNoAnswer(exception) && !detail.StartsWith("etcdserver:", StringComparison.Ordinal) ? ExitCode.Unreachable
                : ExitCode.Refused, string.Empty),
        };
        string what = detail.Length > 0 ? detail : exception.StatusCode.ToString();
        return new CommandFailedException(code, next.Length > 0 ? $"{what}. {next}" : $"{what} (asked {endpoint})") { Refusal = exception.Status };
    }
}
