using System.CommandLine;
using System.Globalization;
using Google.Protobuf;
using Veche.Api;
using Veche.Cli.Input;
using Veche.Remote;

namespace Veche.Cli.Keys;

/// <summary>What is said of a write, on a command line or in a transaction.</summary>
internal sealed class PutArguments
{
    private static readonly ByteString Dash = ByteString.CopyFromUtf8("-");

    private readonly BytesArgument _key = new("KEY") { Description = "The key." };
    private readonly BytesArgument _value = new("VALUE")
    {
        Description = "The value; - or nothing reads it from standard input, byte for byte.",
        Arity = ArgumentArity.ZeroOrOne
    };
    private readonly Option<string?> _lease = new("--lease") { Description = "Id of a lease, in hexadecimal digits. The key is deleted when the lease ends." };
    private readonly Option<bool> _previous = new("--prev-kv") { Description = "Show the previous key and value." };
    private readonly Option<bool> _ignoreValue = new("--ignore-value") { Description = "Keep the current value." };
    private readonly Option<bool> _ignoreLease = new("--ignore-lease") { Description = "Keep the current lease." };

    public PutArguments(Command command)
    {
        command.Arguments.Add(_key);
        command.Arguments.Add(_value);
        foreach (Option option in (Option[])[_lease, _previous, _ignoreValue, _ignoreLease])
        {
            command.Options.Add(option);
        }
    }

    /// <param name="parsed">The command line.</param>
    /// <param name="standardInput">Gives the value where none is named.</param>
    /// <param name="isDashInput">A value of one dash stands for standard input, too.</param>
    public PutRequest Read(ParseResult parsed, Func<ByteString> standardInput, bool isDashInput)
    {
        bool ignoreValue = parsed.GetValue(_ignoreValue);
        ByteString? value = parsed.GetValue(_value);
        if (ignoreValue && value is not null)
        {
            throw new CommandFailedException(ExitCode.Usage, "--ignore-value keeps the current value: leave out VALUE");
        }

        return new PutRequest
        {
            Key = parsed.GetValue(_key)!,
            Value = ignoreValue ? ByteString.Empty : value is null || (isDashInput && value == Dash) ? standardInput() : value,
            Lease = parsed.GetValue(_lease) is { } lease ? LeaseIds.Parse(lease) : 0,
            PrevKv = parsed.GetValue(_previous),
            IgnoreValue = ignoreValue,
            IgnoreLease = parsed.GetValue(_ignoreLease),
        };
    }
}

/// <summary>Leases are named in hexadecimal digits, as etcd prints them.</summary>
internal static class LeaseIds
{
    /// <exception cref="CommandFailedException">It is none.</exception>
    public static long Parse(string text) => long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long id)
        ? id
        : throw new CommandFailedException(ExitCode.Usage, $"'{text}' is not a lease id: an id is up to 16 hexadecimal digits, as `veche lease list` shows");
}
