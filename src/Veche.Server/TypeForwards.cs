using System.Runtime.CompilerServices;
using Veche.Server;
using Veche.Server.Options;
using Veche.Server.Semantics;

// For programs that were compiled when these were in this assembly.
[assembly: TypeForwardedTo(typeof(OptionException))]
[assembly: TypeForwardedTo(typeof(ReadConcern))]
[assembly: TypeForwardedTo(typeof(ReadLevel))]
[assembly: TypeForwardedTo(typeof(ReadRules))]
[assembly: TypeForwardedTo(typeof(ServerStartException))]
[assembly: TypeForwardedTo(typeof(SourceOptions))]
[assembly: TypeForwardedTo(typeof(TlsFiles))]
