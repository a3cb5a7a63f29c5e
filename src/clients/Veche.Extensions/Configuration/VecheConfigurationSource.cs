using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Veche.Extensions;

/// <summary>
/// A cluster as a configuration source. The key <c>app/Logging/LogLevel/Default</c> with the prefix <c>app/</c> is the setting <c>Logging:LogLevel:Default</c>.
/// </summary>
public sealed class VecheConfigurationSource : IConfigurationSource
{
    /// <summary>How to reach the cluster.</summary>
    public VecheClientSettings Client { get; } = new();

    /// <summary>The key prefix, such as <c>app/</c>; it is removed from the settings' names. Default empty: all keys.</summary>
    public string Prefix { get; set; } = string.Empty;

    /// <summary>Start without these settings when no member answers, and load them when one does. Default false: startup fails.</summary>
    public bool Optional { get; set; }

    /// <summary>Reload changes while the application runs. Default true.</summary>
    public bool ReloadOnChange { get; set; } = true;

    /// <summary>Where the provider logs; configuration is built before the application's logging. Default: nowhere.</summary>
    public ILoggerFactory Loggers { get; set; } = NullLoggerFactory.Instance;

    /// <inheritdoc/>
    public IConfigurationProvider Build(IConfigurationBuilder builder) => new VecheConfigurationProvider(this);
}
