using System.Text;
using Veche.Server.Options;

namespace Veche.Server.Tests.Options;

/// <summary>A configuration file for as long as it is read.</summary>
internal static class ConfigurationFile
{
    public static ServerOptions Parse(string text, params string[] arguments) => Parse(Encoding.UTF8.GetBytes(text), arguments);

    public static ServerOptions Parse(byte[] bytes, params string[] arguments)
    {
        string file = Path.GetTempFileName();
        try
        {
            File.WriteAllBytes(file, bytes);
            return ServerOptionsParser.Parse([.. arguments, "--config-file", file], static _ => null);
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <summary>What is said about it, without the name of the file.</summary>
    public static string Refuse(string text)
    {
        string message = Assert.Throws<OptionException>(() => Parse(text)).Message;
        Assert.DoesNotContain('\n', message);
        return System.Text.RegularExpressions.Regex.Replace(message, @"\S*\.tmp", "FILE");
    }
}
