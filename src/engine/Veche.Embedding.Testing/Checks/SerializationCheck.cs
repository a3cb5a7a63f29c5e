using System.Collections;
using System.Reflection;
using System.Text;
using System.Text.RegularExpressions;
using Veche.Embedding.Testing.Values;
using Veche.Replica;

namespace Veche.Embedding.Testing.Checks;

/// <summary>
/// Checks that a handler gets the command that its client made, and the client the result that the handler returned. A serializer that drops data does so at
/// every member, so comparing members cannot find it.
/// </summary>
internal sealed class SerializationCheck(Subject subject)
{
    private const BindingFlags Private = BindingFlags.NonPublic | BindingFlags.Instance;

    private (Value Command, Value Result)? _handled;

    /// <summary>Wraps the delegates of an instance's handlers. It uses reflection, so that the engine needs no hook in its apply path.</summary>
    public void Watch(IStateMachine machine)
    {
        if (machine is not TypedStateMachine)
        {
            return;
        }

        foreach (object handler in (IEnumerable)typeof(TypedStateMachine).GetField("_handlers", Private)!.GetValue(machine)!)
        {
            FieldInfo apply = handler.GetType().GetFields(Private).Single(static field => TypeLayout.IsGeneric(field.FieldType, typeof(Func<,,>)));
            MethodInfo wrap = typeof(SerializationCheck).GetMethod(nameof(Wrap), Private)!.MakeGenericMethod(handler.GetType().GenericTypeArguments);
            apply.SetValue(handler, wrap.Invoke(this, [apply.GetValue(handler)]));
        }
    }

    /// <summary>Called after the watched instance has applied a command.</summary>
    public void Check(ReferenceEntry entry, IStateMachine machine)
    {
        if (!subject.IsTyped && FindEmptied(entry) is { } emptied)
        {
            throw new Violation(SimulationFailure.BrokenContract, "a command loses data in serialization", $"The JSON of #{entry.Number} has {{}} for {emptied}.")
            {
                Cause = "JSON drops fields, such as those of a tuple, unless IncludeFields is set. Ignore() a member that is meant to stay local.",
            };
        }

        if (_handled is not var (command, result))
        {
            return;
        }

        _handled = null;

        // A command that refers to a live collection of the state has changed since it was encoded, and then proves nothing.
        if (FirstLoss(command, Copy(entry.Command), entry.Command) is { } inCommand
            && subject.Encode(machine, entry.Command!, entry.Item.Request!, entry.Item.Attempt).Span.SequenceEqual(entry.Entry.Data.Span))
        {
            throw Loss("a command", $"The handler gets another command than the client made: in #{entry.Number}, {inCommand}.");
        }

        if (FirstLoss(Copy(entry.Result), result, entry.Result) is { } inResult)
        {
            throw Loss("a result", inResult.Path.Length == 0
                ? $"The handler of #{entry.Number} returned {result}, and the client gets {entry.ResultValue}."
                : $"The client gets another result than the handler returned: in that of #{entry.Number}, {inResult}.");
        }
    }

    private static Violation Loss(string what, string detail) => new(SimulationFailure.BrokenContract, $"{what} loses data in serialization", detail)
    {
        Cause = "The serializer, a converter or an attribute such as [JsonIgnore] drops or changes the value. Ignore() a member that is meant to stay local.",
    };

    /// <summary>What Apply decodes from plain bytes cannot be seen. But JSON shows an object of which it has dropped everything.</summary>
    private string? FindEmptied(ReferenceEntry entry)
    {
        // An encoder may leave out default values.
        static bool HasData(Value value) => value.Kind == ValueKind.Object
            ? value.Parts.Exists(static part => part.Value.Scalar is { } scalar
                && !(scalar.GetType().IsValueType && scalar.Equals(Activator.CreateInstance(scalar.GetType()))))
            : value is { Kind: ValueKind.Sequence, Parts: [{ Value: { Kind: ValueKind.Object } first }, ..] } && HasData(first);

        return entry.Entry.Data.Span.IndexOf("{}"u8) < 0 ? null : (
            from named in Copy(entry.Command).Reachable().SelectMany(static value => value.Parts).GroupBy(static part => part.Name)
            where named.All(static part => HasData(part.Value))
            where Regex.IsMatch(Encoding.UTF8.GetString(entry.Entry.Data.Span), $@"""{Regex.Escape(named.Key)}"":[\s\[]*\{{\}}", RegexOptions.IgnoreCase)
            select $"{named.Key} = {named.First().Value}").FirstOrDefault();
    }

    /// <summary>A member of an interface type may be a set here and a list there. One that differs between two reads is computed, as from a clock.</summary>
    private Difference? FirstLoss(Value read, Value written, object? either) => Difference.Between(read, written).FirstOrDefault(difference =>
        (difference.Actual?.Kind, difference.Expected?.Kind) is not ((ValueKind.Sequence, ValueKind.Set) or (ValueKind.Set, ValueKind.Sequence))
        && Difference.Between(Copy(either), Copy(either)).All(noise => noise.Pattern != difference.Pattern));

    private Value Copy(object? value) => ValueCopier.Readable(value, subject.IsIgnored, keepsOrder: true);

    private Func<TCommand, CommandContext, TResult> Wrap<TCommand, TResult>(Func<TCommand, CommandContext, TResult> apply) => (command, context) =>
    {
        Value received = Copy(command);
        TResult result = apply(command, context);
        _handled = (received, Copy(result));
        return result;
    };
}
