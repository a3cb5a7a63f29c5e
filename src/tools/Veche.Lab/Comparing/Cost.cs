namespace Veche.Lab.Comparing;

/// <summary>What one write costs while nothing is broken.</summary>
/// <param name="Messages">Messages between the processes of the system that were sent after the server had the write and before it answered;
/// heartbeats do not count.</param>
/// <param name="RoundTrips">Ways there and back between machines that the client waits for, one after the other.</param>
/// <param name="SyncsInSeries">Syncs of disks that it waits for, one after the other.</param>
/// <param name="DisksAwaited">How many disks must have synced before it is answered: the others may be as slow as they like.</param>
internal sealed record Cost(double Messages, double RoundTrips, double SyncsInSeries, int DisksAwaited);
