using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Veche.Replica;

namespace Veche.Embedding.Testing.Values;

/// <summary>Finds the static fields that a state machine's code uses, by following its calls in the IL of its own assemblies.</summary>
internal sealed class StaticFields
{
    private const BindingFlags OfInstances = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance;

    private static readonly ConcurrentDictionary<Type, StaticFields> Known = new();

    private readonly HashSet<Assembly> _assemblies;
    private readonly HashSet<FieldInfo> _fields = [];

    private StaticFields(Type machine)
    {
        Type[] classes = [.. TypeLayout.Ancestry(machine).Where(static type => type != typeof(object) && type.Assembly != typeof(IStateMachine).Assembly)];
        _assemblies = [.. classes.Select(static type => type.Assembly)];
        Stack<MemberInfo> pending = new(classes.SelectMany(static type => type.GetMembers(OfInstances | BindingFlags.DeclaredOnly)).OfType<MethodBase>());
        HashSet<(Module, int)> seen = [];
        while (pending.TryPop(out MemberInfo? member))
        {
            if (!IsOwn(member.DeclaringType) || !seen.Add((member.Module, member.MetadataToken)))
            {
                continue;
            }

            if (member is FieldInfo field && IsShared(field))
            {
                _fields.Add(field);
            }
            else if (member is MethodBase method)
            {
                UsedBy(method, isOfMachine: classes.Contains(method.DeclaringType)).ToList().ForEach(pending.Push);
            }
        }
    }

    public static StaticFields Of(Type machine) => Known.GetOrAdd(machine, static machine => new StaticFields(machine));

    /// <summary>Their values by qualified name. Objects of libraries, such as loggers and parsers, are left out: their caches are not the author's.</summary>
    public IEnumerable<(string Name, object? Value)> Read(Func<string, bool> isIgnored) =>
        from field in _fields
        let name = TypeLayout.NameOf(field)
        where !isIgnored(name)
        let value = field.GetValue(null)
        where value is null or ITuple || TypeLayout.Of(value.GetType()).Kind != ValueKind.Object || IsOwn(value.GetType())
        select ($"{TypeLayout.Of(field.DeclaringType!).Name}.{name}", value);

    /// <summary>Source generators and coverage tools add classes to the author's assembly.</summary>
    private bool IsOwn(Type? type) => type is not null && _assemblies.Contains(type.Assembly)
        && !type.IsAssignableTo(typeof(JsonSerializerContext)) && type.Namespace?.Split('.')[0] is not ("System" or "Microsoft" or "Coverlet");

    /// <summary>A thread-static field is often a scratch buffer. One that matters shows when the log is applied on another thread.</summary>
    private static bool IsShared(FieldInfo field) =>
        field is { IsStatic: true, DeclaringType: { ContainsGenericParameters: false } owner }
        && !owner.IsDefined(typeof(CompilerGeneratedAttribute))
        && !field.IsDefined(typeof(ThreadStaticAttribute));

    private static IEnumerable<MemberInfo> UsedBy(MethodBase method, bool isOfMachine) => (method.IsConstructor, isOfMachine) switch
    {
        // A counter of instances may change at any time, when tests run in parallel.
        (true, true) => Mentioned(method).Where(static member => member is not FieldInfo { FieldType.IsValueType: true }),
        (true, false) => Mentioned(method).Concat(method.DeclaringType!.GetMethods(OfInstances).Where(static other => other.IsVirtual)),
        _ => Mentioned(method),
    };

    private static IEnumerable<MemberInfo> Mentioned(MethodBase method) => Instructions.Of(method)
        .Where(static instruction => instruction.Code.OperandType is OperandType.InlineField or OperandType.InlineMethod)
        .Select(static instruction => (MemberInfo)instruction.Operand!);
}
