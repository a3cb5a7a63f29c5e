using System.Text;
using Veche.Replica.Integrity;

namespace Veche.Replica;

/// <summary>One kind of command: its name in the log, its serialization and its handler.</summary>
internal abstract class CommandHandler(string name)
{
    private uint? _resultFormat;

    public string Name => name;

    public byte[] Utf8Name { get; } = Encoding.UTF8.GetBytes(name);

    /// <summary>The command's name, and the paths in its JSON.</summary>
    public abstract IEnumerable<string> Names { get; }

    /// <summary>The paths in the JSON of its result.</summary>
    public abstract IEnumerable<string> ResultNames { get; }

    /// <summary>Null unless the command is JSON.</summary>
    public abstract JsonShape? Shape { get; }

    /// <summary>Null unless the result is JSON.</summary>
    public abstract JsonShape? ResultShape { get; }

    public bool UsesContext { get; init; }

    /// <summary>Differs when equal results would be written with other properties. Never 0.</summary>
    public uint ResultFormat => _resultFormat ??=
        (uint)StateHasher.FormatOf(ResultNames.Where(static path => !path.Contains('=', StringComparison.Ordinal)).Append(ResultDigest.Format)) | 1;

    public ulong HashOf(ReadOnlySpan<byte> result) => ResultShape is { } shape ? ResultDigest.Of(result, shape) : StateDigest.InAnyOrder(result);

    /// <exception cref="ArgumentException">The command does not survive serialization.</exception>
    public abstract byte[] Serialize(ICommand command);

    /// <summary>A serialized command as members read it that have only what is active.</summary>
    /// <exception cref="NotActiveException">It needs more.</exception>
    public abstract byte[] Restrict(byte[] command, Capabilities active);

    /// <summary>Runs the handler and serializes its result, which therefore never refers to the state.</summary>
    public abstract byte[] Apply(ReadOnlySpan<byte> command, CommandContext context, bool dropsUnknown);

    public abstract object? ReadResult(ReadOnlySpan<byte> result);
}

internal sealed class CommandHandler<TCommand, TResult>(string name, ICommandSerializer serializer, Func<TCommand, CommandContext, TResult> apply)
    : CommandHandler(name)
    where TCommand : ICommand<TResult>
{
    private readonly JsonCommandSerializer? _json = serializer as JsonCommandSerializer;
    private JsonShape? _resultShape;

    public override IEnumerable<string> Names => NamesOf<TCommand>().Concat((Shape?.KeyPaths ?? []).Select(path => Name + path));

    public override IEnumerable<string> ResultNames => NamesOf<TResult>();

    public override JsonShape? Shape => _json?.ShapeOf<TCommand>();

    public override JsonShape? ResultShape => _resultShape ??= _json?.ShapeOf<TResult>();

    public override byte[] Serialize(ICommand command)
    {
        try
        {
            // A committed command that cannot be read would stop every member, so the proposer reads it first.
            byte[] bytes = _json?.SerializeCommand((TCommand)command) ?? serializer.Serialize((TCommand)command);
            Read(bytes);
            return bytes;
        }
        catch (Exception exception)
        {
            throw new ArgumentException(
                $"This {typeof(TCommand).Name} cannot be serialized and read back, so it was not proposed: {exception.Message}", nameof(command), exception);
        }
    }

    public override byte[] Restrict(byte[] command, Capabilities active) =>
        active.Names.Contains(Name) ? _json?.Restrict<TCommand>(command, Name, active) ?? command : throw new NotActiveException(Name);

    public override byte[] Apply(ReadOnlySpan<byte> command, CommandContext context, bool dropsUnknown) =>
        serializer.Serialize(apply(dropsUnknown ? serializer.Deserialize<TCommand>(command) : Read(command), context));

    public override object? ReadResult(ReadOnlySpan<byte> result) => serializer.Deserialize<TResult>(result);

    private TCommand Read(ReadOnlySpan<byte> command) => _json is null ? serializer.Deserialize<TCommand>(command) : _json.DeserializeCommand<TCommand>(command);

    private IEnumerable<string> NamesOf<T>() => [Name, .. (_json?.ShapeOf<T>().Paths ?? []).Select(path => Name + path)];
}
