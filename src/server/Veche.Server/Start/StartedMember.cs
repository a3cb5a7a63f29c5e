using Microsoft.AspNetCore.Builder;
using Veche.Hosting;
using Veche.Hosting.Archiving;
using Veche.Server.Canaries;
using Veche.Store;

namespace Veche.Server.Start;

/// <summary>A member that runs, as <see cref="VecheServer"/> shows and stops it.</summary>
/// <param name="Store">Its data; closed when all parts are stopped.</param>
/// <param name="Host">Its replica.</param>
/// <param name="Web">What serves its clients.</param>
/// <param name="Observer">Knows when it has stopped itself.</param>
/// <param name="Publication">Tells the cluster of it.</param>
/// <param name="Canaries">Writes its canaries.</param>
/// <param name="Archive">Writes the archive; null without one.</param>
/// <param name="Parts">All that has to be stopped.</param>
/// <param name="Log">For what an operator should know.</param>
/// <param name="Stop">Cancelled when it stops.</param>
internal sealed record StartedMember(
    KeyValueStore Store,
    ReplicaHost Host,
    WebApplication Web,
    MemberObserver Observer,
    Publication Publication,
    CanaryWriter Canaries,
    ArchiveWriter? Archive,
    StartedParts Parts,
    ServerLog Log,
    CancellationTokenSource Stop);
