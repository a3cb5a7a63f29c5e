using Veche.Extensions;

namespace Microsoft.Extensions.Configuration;

/// <summary>Adds a cluster as a configuration source.</summary>
public static class VecheConfigurationExtensions
{
    /// <summary>
    /// Adds the keys under a prefix as settings, and reloads them when they change. The client's settings come from the section <c>Veche</c> of the
    /// sources added before, as for <c>AddVecheClient</c>, unless <paramref name="configure"/> overrides them.
    /// </summary>
    /// <param name="builder">The application's builder.</param>
    /// <param name="prefix">Such as <c>app/</c>: then the key <c>app/Logging/LogLevel/Default</c> is the setting <c>Logging:LogLevel:Default</c>.</param>
    /// <param name="configure">Overrides the settings; optional.</param>
    public static IConfigurationBuilder AddVeche(this IConfigurationBuilder builder, string prefix, Action<VecheConfigurationSource>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var source = new VecheConfigurationSource { Prefix = prefix };

        if (builder is IConfiguration before)
        {
            before.GetSection(ClientSection.Of(null)).Bind(source.Client);
        }
        else
        {
            // What was added before is read once more for it.
            IConfigurationRoot built = builder.Build();
            built.GetSection(ClientSection.Of(null)).Bind(source.Client);
            (built as IDisposable)?.Dispose();
        }

        configure?.Invoke(source);
        return builder.Add(source);
    }
}
