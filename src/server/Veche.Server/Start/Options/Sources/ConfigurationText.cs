using System.Text;

namespace Veche.Server.Options.Sources;

/// <summary>The text of a configuration file, however an editor has saved it: UTF-8, or UTF-16 with a byte-order mark.</summary>
internal static class ConfigurationText
{
    /// <exception cref="OptionException">The file cannot be read, or is no text.</exception>
    public static string Read(string path)
    {
        if (path.Length == 0)
        {
            throw new OptionException("--config-file needs the path of a file");
        }

        try
        {
            string text = File.ReadAllText(path, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true));
            return text.Contains('\0', StringComparison.Ordinal) ? throw new DecoderFallbackException() : text;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new OptionException($"the configuration file {path} cannot be read: {exception.Message}");
        }
        catch (DecoderFallbackException)
        {
            throw new OptionException($"the configuration file {path} is not UTF-8, or UTF-16 with a byte-order mark; save it as UTF-8");
        }
    }
}
