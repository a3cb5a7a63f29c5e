using System.Globalization;

namespace Veche.Replica;

/// <summary>Gives the thread the invariant culture until it is disposed of. The default value does nothing.</summary>
internal readonly struct InvariantCultureScope(CultureInfo? formats, CultureInfo? language) : IDisposable
{
    public static InvariantCultureScope Enter()
    {
        var scope = new InvariantCultureScope(CultureInfo.CurrentCulture, CultureInfo.CurrentUICulture);
        Set(CultureInfo.InvariantCulture, CultureInfo.InvariantCulture);
        return scope;
    }

    public void Dispose()
    {
        if (formats is not null)
        {
            Set(formats, language!);
        }
    }

    /// <summary>Setting a culture allocates.</summary>
    private static void Set(CultureInfo formats, CultureInfo language)
    {
        if (!ReferenceEquals(formats, CultureInfo.CurrentCulture) || !ReferenceEquals(language, CultureInfo.CurrentUICulture))
        {
            CultureInfo.CurrentCulture = formats;
            CultureInfo.CurrentUICulture = language;
        }
    }
}
