using Veche.Client;

namespace Veche.Extensions;

/// <summary>Work that only the elected instance of an application runs.</summary>
public interface ILeaderTask
{
    /// <summary>
    /// Called when this process leads. When it returns or throws, the process resigns, and campaigns again after <see cref="LeaderElectionOptions.Pause"/>.
    /// </summary>
    /// <param name="leadership">
    /// Make <see cref="VecheLeadership.IsLeading"/> a condition of writes to the cluster, and pass <see cref="VecheLeadership.FencingToken"/> to other
    /// resources: a paused process may believe that it still leads after another has taken over.
    /// </param>
    /// <param name="cancellationToken">Cancelled when leadership is lost or the application stops. Return promptly then.</param>
    Task LeadAsync(VecheLeadership leadership, CancellationToken cancellationToken);
}
