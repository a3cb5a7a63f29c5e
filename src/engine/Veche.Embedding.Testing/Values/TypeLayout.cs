using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Veche.Replica;

namespace Veche.Embedding.Testing.Values;

/// <summary>A field or property.</summary>
/// <param name="Name">As in the source code.</param>
/// <param name="Get">Reads it from an instance.</param>
/// <param name="IsComputed">A property with a body, which may return a new object every time.</param>
internal sealed record DataMember(string Name, Func<object?, object?> Get, bool IsComputed = false)
{
    /// <summary>Null for a property.</summary>
    public Action<object?, object?>? Set { get; init; }
}

/// <summary>What reflection says about a type.</summary>
internal sealed class TypeLayout
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, TypeLayout> Known = new();

    private TypeLayout(Type type)
    {
        Name = type.IsDefined(typeof(CompilerGeneratedAttribute)) || type.IsAssignableTo(typeof(ITuple)) ? string.Empty : type.Name.Split('`')[0];
        Kind = KindOf(type);
        Type[] owners = [.. Ancestry(type).Where(static owner => IsPair(owner) || !(IsFramework(owner) || IsBaseStateMachine(owner))).Reverse()];
        FieldInfo[] fields = [.. owners.SelectMany(static owner => owner.GetFields(Declared | BindingFlags.Instance)).Where(static field => !IsOfTheEngine(field))];
        Fields = [.. fields.Select(ToMember)];
        Comparer = Kind is ValueKind.Map or ValueKind.Set
            ? Array.Find(type.GetProperties(), static property => property.Name is "Comparer" or "KeyComparer")
            : null;
        Readable =
        [
            .. fields.Where(static field => field.IsPublic || field.IsAssembly).Select(ToMember),
            .. owners.SelectMany(static owner => owner.GetProperties(Declared | BindingFlags.Instance))
                .Where(property => IsReadable(property) && !(type.IsAssignableTo(typeof(IStateMachine)) && IsOfTheEngine(property)))
                .Select(static property =>
                    new DataMember(property.Name, property.GetValue, !property.GetMethod!.IsDefined(typeof(CompilerGeneratedAttribute)))),
        ];
    }

    public string Name { get; }

    public ValueKind Kind { get; }

    /// <summary>All instance fields, except those of the framework's and the engine's base classes.</summary>
    public IReadOnlyList<DataMember> Fields { get; }

    /// <summary>Of a set or a map that has one.</summary>
    public PropertyInfo? Comparer { get; }

    /// <summary>Public and internal fields and properties: what an application can read.</summary>
    public IReadOnlyList<DataMember> Readable { get; }

    public static TypeLayout Of(Type type) => Known.GetOrAdd(type, static type => new TypeLayout(type));

    public static bool IsGeneric(Type type, Type definition) => type.IsGenericType && type.GetGenericTypeDefinition() == definition;

    public static IEnumerable<Type> Ancestry(Type type) => type.BaseType is null ? [type] : Ancestry(type.BaseType).Prepend(type);

    /// <summary>The compiler names the field behind a property or a primary constructor's parameter <c>&lt;Name&gt;…</c>.</summary>
    public static string NameOf(FieldInfo field) => field.Name.StartsWith('<') ? field.Name[1..].Split('>')[0] : field.Name;

    private static ValueKind KindOf(Type type)
    {
        if (type.IsAssignableTo(typeof(IStateMachine)) || IsPair(type))
        {
            return ValueKind.Object;
        }

        if (type == typeof(nint) || type == typeof(nuint) || type == typeof(SimulatedMember) || type == typeof(StateDirectory)
            || type.IsAssignableTo(typeof(TimeProvider)))
        {
            return ValueKind.Opaque;
        }

        if (type.IsEnum || (IsFramework(type) && (type.IsAssignableTo(typeof(IConvertible)) || type.IsAssignableTo(typeof(IFormattable)))))
        {
            return ValueKind.Scalar;
        }

        return type.IsAssignableTo(typeof(IEnumerable)) ? KindOfCollection(type) : IsFramework(type) ? ValueKind.Opaque : ValueKind.Object;
    }

    private static ValueKind KindOfCollection(Type type)
    {
        if (IsMap(type))
        {
            return IsGeneric(type, typeof(OrderedDictionary<,>)) ? ValueKind.Sequence : ValueKind.Map;
        }

        bool isKeysOrValues = type.DeclaringType is { } outer && (IsGeneric(outer, typeof(Dictionary<,>)) || IsGeneric(outer, typeof(PriorityQueue<,>)));
        return isKeysOrValues || Implements(type, typeof(ISet<>)) || Implements(type, typeof(IReadOnlySet<>)) || IsGeneric(type, typeof(ConcurrentBag<>))
            ? ValueKind.Set
            : ValueKind.Sequence;
    }

    private static bool IsMap(Type type) =>
        type.IsAssignableTo(typeof(IDictionary)) || Implements(type, typeof(IDictionary<,>)) || Implements(type, typeof(IReadOnlyDictionary<,>));

    private static bool Implements(Type type, Type definition) => type.GetInterfaces().Any(contract => IsGeneric(contract, definition));

    private static bool IsPair(Type type) => type.IsAssignableTo(typeof(ITuple)) || IsGeneric(type, typeof(KeyValuePair<,>)) || type == typeof(DictionaryEntry);

    private static bool IsFramework(Type type) => type.Namespace?.Split('.')[0] is "System" or "Microsoft";

    /// <summary>Not <see cref="ImmutableStateMachine{TState}"/>, which holds the user's state.</summary>
    private static bool IsBaseStateMachine(Type type) =>
        type == typeof(InMemoryStateMachine) || type == typeof(TypedStateMachine) || type == typeof(DurableStateMachine);

    private static bool IsOfTheEngine(PropertyInfo property) => typeof(IStateMachine).GetProperty(property.Name) is not null
        || property.Name == nameof(TypedStateMachine.IsolatesFailures);

    private static bool IsOfTheEngine(FieldInfo field) => field.Name == "_beforeChange" && IsGeneric(field.DeclaringType!, typeof(ImmutableStateMachine<>));

    private static bool IsReadable(PropertyInfo property) =>
        property.GetMethod is { IsPublic: true } or { IsAssembly: true } && property.GetIndexParameters().Length == 0 && !property.PropertyType.IsByRefLike;

    private static DataMember ToMember(FieldInfo field) => new(NameOf(field), field.GetValue) { Set = field.SetValue };
}
