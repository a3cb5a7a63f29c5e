namespace Veche.Server.Accounts;

/// <summary>What a client has caused, or a prefix has had.</summary>
internal readonly record struct Traffic(long Calls = 0, long ReceivedBytes = 0, long SentBytes = 0, long Refusals = 0)
{
    public static Traffic Refused => new(Calls: 1, Refusals: 1);

    /// <summary>Decides what a full table keeps. A call weighs as much as a kibibyte.</summary>
    public long Weight => ((Calls + Refusals) << 10) + ReceivedBytes + SentBytes;

    public static Traffic operator +(in Traffic one, in Traffic other) =>
        new(one.Calls + other.Calls, one.ReceivedBytes + other.ReceivedBytes, one.SentBytes + other.SentBytes, one.Refusals + other.Refusals);

    public Traffic Times(double share) =>
        new((long)Math.Round(Calls * share), (long)(ReceivedBytes * share), (long)(SentBytes * share), (long)Math.Round(Refusals * share));
}
