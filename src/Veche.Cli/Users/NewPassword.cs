using System.CommandLine;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Users;

/// <summary>Where a new password comes from: the word after the name, an option, a person, or a pipe.</summary>
internal static class NewPassword
{
    public static Option<string?> Option() => new("--new-user-password") { Description = "The new password." };

    public static Option<bool> Interactive() => new("--interactive")
    {
        Description = "false: read the password as a line from standard input, even at a terminal.",
        DefaultValueFactory = static _ => true
    };

    /// <summary>Takes NAME:PASSWORD apart, as etcdctl does: with a password of its own, the whole word is the name.</summary>
    /// <exception cref="CommandFailedException">Nothing is before the colon.</exception>
    public static (string User, string? Password) Split(string word, string? password)
    {
        int colon = word.IndexOf(':', StringComparison.Ordinal);
        return password is not null || colon < 0 ? (word, password)
            : colon > 0 ? (word[..colon], word[(colon + 1)..])
            : throw new CommandFailedException(ExitCode.Usage, "NAME:PASSWORD has no name before the colon");
    }

    /// <exception cref="CommandFailedException">Nobody gives one.</exception>
    public static string Ask(string user, bool isInteractive)
    {
        string? password = isInteractive && !Console.IsInputRedirected ? ClientAction.AskPassword(user) : Console.In.ReadLine();
        return !string.IsNullOrEmpty(password) ? password
            : throw new CommandFailedException(
                ExitCode.Usage, $"no password for {user}: give {user}:PASSWORD, --new-user-password, or a line on standard input");
    }
}
