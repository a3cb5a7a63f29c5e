using System.Runtime.CompilerServices;
using Veche.Server;
using Veche.Server.Options;
using Veche.Server.Semantics;

// For programs that were compiled when these were in this assembly.
[assembly: TypeForwardedTo(typeof(OptionException))]
#pragma warning disable RS0041 // The compiler writes Equals(object) of a record struct without nullable annotations.
[assembly: TypeForwardedTo(typeof(ReadConcern))]
#pragma warning restore RS0041
[assembly: TypeForwardedTo(typeof(ReadLevel))]
[assembly: TypeForwardedTo(typeof(ReadRules))]
[assembly: TypeForwardedTo(typeof(ServerStartException))]
[assembly: TypeForwardedTo(typeof(SourceOptions))]
[assembly: TypeForwardedTo(typeof(TlsFiles))]
