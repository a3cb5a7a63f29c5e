using System.Runtime.CompilerServices;

// These were released in this assembly, and belong to the simulated cluster in Veche.Simulation.Core.
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Clients.OperationKind))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Clients.Outcome))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Disks.CrashPlan))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Faults.FaultKind))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Faults.FaultPlan))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Members.MemberPlan))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Members.MemberState))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Network.NetworkPlan))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.SimulationRandom))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Tracing.TraceEvent))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Tracing.TraceKind))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Tracing.TraceMessage))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Tracing.TraceRecorder))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Tracing.TraceRole))]
[assembly: TypeForwardedTo(typeof(Veche.Simulation.Violation))]
