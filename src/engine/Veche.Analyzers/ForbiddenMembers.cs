using Microsoft.CodeAnalysis;

namespace Veche.Analyzers;

/// <summary>Members of .NET that give each member of a cluster something else, by the rule they break.</summary>
internal static class ForbiddenMembers
{
    /// <summary>Types all of whose members break a rule.</summary>
    private static readonly Dictionary<string, DiagnosticDescriptor> Types = new()
    {
        ["System.Diagnostics.Stopwatch"] = Rules.Clock,
        ["System.TimeProvider"] = Rules.Clock,
        ["System.Random"] = Rules.Randomness,
        ["System.Security.Cryptography.RandomNumberGenerator"] = Rules.Randomness,
        ["System.HashCode"] = Rules.HashCode,
        ["System.Threading.Thread"] = Rules.Threads,
        ["System.Threading.ThreadPool"] = Rules.Threads,
        ["System.Threading.Timer"] = Rules.Threads,
        ["System.Threading.PeriodicTimer"] = Rules.Threads,
        ["System.Timers.Timer"] = Rules.Threads,
        ["System.Threading.Tasks.Task"] = Rules.Threads,
        ["System.Threading.Tasks.Task`1"] = Rules.Threads,
        ["System.Threading.Tasks.TaskFactory"] = Rules.Threads,
        ["System.Threading.Tasks.ValueTask"] = Rules.Threads,
        ["System.Threading.Tasks.ValueTask`1"] = Rules.Threads,
        ["System.Threading.Tasks.Parallel"] = Rules.Threads,
        ["System.Linq.ParallelEnumerable"] = Rules.Threads,
        ["System.IO.File"] = Rules.Outside,
        ["System.IO.FileInfo"] = Rules.Outside,
        ["System.IO.FileStream"] = Rules.Outside,
        ["System.IO.Directory"] = Rules.Outside,
        ["System.IO.DirectoryInfo"] = Rules.Outside,
        ["System.IO.DriveInfo"] = Rules.Outside,
        ["System.IO.RandomAccess"] = Rules.Outside,
        ["System.Console"] = Rules.Outside,
        ["System.Diagnostics.Process"] = Rules.Outside,
        ["System.Net.Dns"] = Rules.Outside,
    };

    private static readonly Dictionary<string, DiagnosticDescriptor> Namespaces = new()
    {
        ["System.Net.Http"] = Rules.Outside,
        ["System.Net.Mail"] = Rules.Outside,
        ["System.Net.NetworkInformation"] = Rules.Outside,
        ["System.Net.Sockets"] = Rules.Outside,
        ["System.Net.WebSockets"] = Rules.Outside,
        ["System.Data.Common"] = Rules.Outside,
    };

    private static readonly Dictionary<string, DiagnosticDescriptor> Members = new()
    {
        ["System.DateTime.Now"] = Rules.Clock,
        ["System.DateTime.Today"] = Rules.Clock,
        ["System.DateTime.UtcNow"] = Rules.Clock,
        ["System.DateTimeOffset.Now"] = Rules.Clock,
        ["System.DateTimeOffset.UtcNow"] = Rules.Clock,
        ["System.Environment.TickCount"] = Rules.Clock,
        ["System.Environment.TickCount64"] = Rules.Clock,
        ["System.Guid.CreateVersion7"] = Rules.Randomness,
        ["System.Guid.NewGuid"] = Rules.Randomness,
        ["System.IO.Path.GetRandomFileName"] = Rules.Randomness,
        ["System.Object.GetHashCode"] = Rules.HashCode,
        ["System.Runtime.CompilerServices.RuntimeHelpers.GetHashCode"] = Rules.HashCode,
        ["System.String.GetHashCode"] = Rules.HashCode,
        ["System.StringComparer.GetHashCode"] = Rules.HashCode,
        ["System.Environment.GetEnvironmentVariable"] = Rules.Outside,
        ["System.Environment.GetEnvironmentVariables"] = Rules.Outside,
        ["System.Environment.MachineName"] = Rules.Outside,
        ["System.Environment.ProcessId"] = Rules.Outside,
        ["System.IO.Path.GetTempFileName"] = Rules.Outside,
        ["System.Environment.CurrentManagedThreadId"] = Rules.Threads,
        ["System.Globalization.CultureInfo.CurrentCulture"] = Rules.Culture,
        ["System.Globalization.CultureInfo.CurrentUICulture"] = Rules.Culture,
        ["System.StringComparer.CurrentCulture"] = Rules.Culture,
        ["System.StringComparer.CurrentCultureIgnoreCase"] = Rules.Culture,
        ["System.DateTime.ToLocalTime"] = Rules.TimeZone,
        ["System.DateTimeOffset.LocalDateTime"] = Rules.TimeZone,
        ["System.DateTimeOffset.ToLocalTime"] = Rules.TimeZone,
        ["System.TimeZoneInfo.Local"] = Rules.TimeZone,
    };

    /// <summary>The rule that using a member breaks; null for none.</summary>
    public static DiagnosticDescriptor? RuleOf(ISymbol? member)
    {
        if (member?.ContainingType is not { } type)
        {
            return null;
        }

        string room = type.ContainingNamespace.ToDisplayString();
        string name = $"{room}.{type.MetadataName}";
        return Types.TryGetValue(name, out DiagnosticDescriptor? rule)
            || Members.TryGetValue($"{name}.{member.Name}", out rule)
            || Namespaces.TryGetValue(room, out rule)
            ? rule
            : null;
    }
}
