using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Veche.Replica;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// Within a handler, replaces the random ids that EF Core gives a new entity by those of the command. It follows EF Core's diagnostic events and calls its
/// public API by reflection, so that any <c>DbContext</c> works and this package does not depend on EF Core.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A member that was trimmed away fails the command.")]
internal sealed class EfCoreKeys(Func<CommandContext?> running) : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    private const string Source = "Microsoft.EntityFrameworkCore";
    private const string Generated = $"{Source}.ChangeTracking.ValueGenerated";
    private const string Tracked = $"{Source}.ChangeTracking.StartedTracking";
    private const string StateChanged = $"{Source}.ChangeTracking.StateChanged";

    /// <summary>EF Core tells of a value before it stores it. So the value is replaced when its entity has been added.</summary>
    [ThreadStatic]
    private static List<Drawn>? _drawn;

    private sealed record Drawn(CommandContext Command, object Entity, object Property);

    /// <param name="running">Gives the command that the calling thread applies; null for none.</param>
    public static void TakeFrom(Func<CommandContext?> running) => DiagnosticListener.AllListeners.Subscribe(new EfCoreKeys(running));

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == Source)
        {
            value.Subscribe(this, IsWanted);
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        // An event that another subscriber wants comes here too.
        if (!IsWanted(value.Key))
        {
            return;
        }

        CommandContext command = running()!;
        object entry = Call(value.Value!, "get_EntityEntry")!;
        object entity = Call(entry, "get_Entity")!;
        _drawn ??= [];
        _drawn.RemoveAll(drawn => drawn.Command != command);
        if (value.Key == Generated)
        {
            _drawn.Add(new Drawn(command, entity, Call(value.Value!, "get_Property")!));
            return;
        }

        List<Drawn> added = _drawn.FindAll(drawn => drawn.Entity == entity);
        _drawn.RemoveAll(drawn => drawn.Entity == entity);
        added.ForEach(drawn => Replace(entry, drawn.Property, command));
    }

    public void OnCompleted()
    {
        // Nothing is held for a listener.
    }

    public void OnError(Exception error) => throw new UnreachableException("A DiagnosticListener reports no errors.", error);

    /// <summary>EF Core carries the new key to the foreign keys that refer to it. What the database or the application's own generator gives stays.</summary>
    private static void Replace(object entry, object property, CommandContext command)
    {
        object place = Call(entry, "Property", Call(property, "get_Name")!)!;
        if (Call(place, "get_IsTemporary") is true || Call(property, "GetValueGeneratorFactory") is not null || Call(place, "get_CurrentValue") is not { } drawn)
        {
            return;
        }

        object? id = InPlaceOf(drawn, command);
        if (id is null && Call(property, "GetValueConverter") is { } converter)
        {
            object? Convert(string direction, object? from) => ((Func<object?, object?>)Call(converter, direction)!)(from);
            id = InPlaceOf(Convert("get_ConvertToProvider", drawn), command) is { } stored ? Convert("get_ConvertFromProvider", stored) : null;
        }

        if (id is not null)
        {
            Call(place, "set_CurrentValue", id);
        }
    }

    /// <summary>Null unless the value is a random UUID.</summary>
    private static object? InPlaceOf(object? drawn, CommandContext command) => drawn switch
    {
        Guid { Version: 4 } => command.NewId(),
        string text when Guid.TryParse(text, out Guid id) && id.Version == 4 => command.NewId().ToString(),
        byte[] { Length: 16 } bytes when new Guid(bytes).Version == 4 => command.NewId().ToByteArray(),
        _ => null,
    };

    private static object? Call(object target, string name, params object[] arguments)
    {
        Type[] types = Type.GetTypeArray(arguments);
        return (target.GetType().GetMethod(name, genericParameterCount: 0, types)
            ?? target.GetType().GetInterface("IReadOnlyProperty")?.GetMethod(name, types)
            ?? throw new NotSupportedException($"This EF Core lacks {target.GetType().Name}.{name}. Set the key to CommandContext.NewId() yourself."))
            .Invoke(target, arguments);
    }

    private bool IsWanted(string name) => (name == Generated || (name is Tracked or StateChanged && _drawn is [_, ..])) && running() is not null;
}
