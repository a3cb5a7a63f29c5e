using Microsoft.Extensions.Logging;

namespace Veche.Proxy.Cutover;

/// <summary>What an operator of a gateway with a standby should know.</summary>
internal sealed partial class CutoverLog(ILogger logger)
{
    public const string NoSide = "a cutover has fenced etcd, and the cluster of --standby knows of none, so clients are held. If that cluster was restored "
        + "after the cutover, give the clients its addresses, or start this gateway with them in --endpoints, and no flag but --listen-addr. "
        + "If etcd has the data to keep, run 'etcdctl alarm disarm' there";

    [LoggerMessage(10, LogLevel.Information, "listening on {Address} as gateway {Name}; clients are held until the standby has registered it")]
    public partial void Listening(string address, string name);

    [LoggerMessage(11, LogLevel.Information, "sending clients to {Side}")]
    public partial void Sending(string side);

    [LoggerMessage(12, LogLevel.Information, "holding clients for cutover attempt {Attempt}; {Unfinished} calls were still running at etcd")]
    public partial void Holding(ulong attempt, int unfinished);

    [LoggerMessage(13, LogLevel.Warning, "the standby does not answer, and clients are {Meanwhile}: {Reason}")]
    public partial void StandbyIsSilent(string meanwhile, string reason);

    [LoggerMessage(14, LogLevel.Information, "the standby answers again")]
    public partial void StandbyAnswers();

    [LoggerMessage(15, LogLevel.Warning, "etcd does not tell its cluster id, and until it does this gateway confirms no cutover: {Reason}")]
    public partial void EtcdIsSilent(string reason);

    [LoggerMessage(
        16, LogLevel.Error,
        "the cluster of --standby follows another cluster than that of --endpoints ({EtcdId:x}); clients stay with --endpoints. Correct one of the flags")]
    public partial void WrongStandby(ulong etcdId);

    [LoggerMessage(17, LogLevel.Warning, "this gateway may still be registered; if it is gone for good, run 'veche standby forget --gateway {Name}': {Reason}")]
    public partial void CannotLeave(string name, string reason);

    [LoggerMessage(18, LogLevel.Warning, "leaving {Member} for the next member: {Reason}")]
    public partial void MovingOn(string member, string reason);

    [LoggerMessage(19, LogLevel.Warning, "changed certificate files are not used: {Reason}")]
    public partial void CertificatesNotUsed(string reason);

    [LoggerMessage(20, LogLevel.Error, NoSide)]
    public partial void SendingNowhere();

    [LoggerMessage(21, LogLevel.Warning, "cannot end the cutover attempt at etcd; while etcd has its alarm, only the standby knows the outcome: {Reason}")]
    public partial void CannotEndAttempt(string reason);
}
