using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Veche.Replica;

/// <summary>Finds what a type holds and its JSON would drop or change. A type with a converter of its own is trusted.</summary>
internal static class JsonLosses
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
    private const string Trimmed = "Members that were trimmed away are not checked. Tests run untrimmed, and refuse the type there.";

    /// <summary>The first loss in the type or in one that it contains, with the path of members to it and what to do; null when there is none.</summary>
    public static string? Find(JsonTypeInfo type) => Find(type, type.Type.Name.Split('`')[0], []);

    private static string? Find(JsonTypeInfo info, string path, HashSet<Type> seen)
    {
        string? Within(Type type, string at) => info.Options.TryGetTypeInfo(type, out JsonTypeInfo? inner) ? Find(inner, at, seen) : null;

        if (!seen.Add(info.Type))
        {
            return null;
        }

        if (info.ElementType is { } element)
        {
            return info.Type.Name is "Stack`1" or "ImmutableStack`1" or "IImmutableStack`1" or "ConcurrentStack`1"
                ? $"{path} is a stack, which is read back in reverse order. Use a list"
                : Within(element, Nullable.GetUnderlyingType(info.Type) is null ? $"{path}[]" : path);
        }

        if (info.Kind != JsonTypeInfoKind.Object)
        {
            return null;
        }

        if (info.Type.IsAbstract && info.PolymorphismOptions is null)
        {
            return $"{path} is of the abstract type {info.Type.Name}. Name the types that derive from it with [JsonDerivedType]";
        }

        JsonPropertyInfo[] carried = [.. info.Properties.Where(property => IsCarried(property, info))];
        if (DroppedMember(info, carried) is { } dropped)
        {
            return $"{path}.{dropped} would be dropped. Make it a public field, a property with a public 'set' or 'init', or a parameter of the constructor. "
                + "If it may be dropped, as a cache may, mark it [JsonIgnore]";
        }

        return carried.Where(static property => property.CustomConverter is null)
            .Select(property => Within(property.PropertyType, $"{path}.{NameOf(property)}"))
            .Concat(info.PolymorphismOptions?.DerivedTypes.Select(derived => Within(derived.DerivedType, derived.DerivedType.Name)) ?? [])
            .FirstOrDefault(static loss => loss is not null);
    }

    /// <summary>Where the JSON lacks this property, generated code overwrites its initial value with the default of its type.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimmed)]
    public static bool LosesInitializer(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        if (property.AssociatedParameter is not { IsMemberInitializer: true } || owner.ConstructorAttributeProvider is not ConstructorInfo constructor)
        {
            return false;
        }

        try
        {
            object? initial = property.Get!(constructor.Invoke(new object?[constructor.GetParameters().Length]));
            bool isNullable = !property.PropertyType.IsValueType || Nullable.GetUnderlyingType(property.PropertyType) is not null;
            return !Equals(initial, isNullable ? null : RuntimeHelpers.GetUninitializedObject(property.PropertyType));
        }
        catch (TargetInvocationException)
        {
            // The constructor refuses empty arguments, so an initial value cannot be ruled out.
            return true;
        }
    }

    /// <summary>Where the JSON lacks this property it is null, which its declaration rules out.</summary>
    public static bool IsLeftNull(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        try
        {
            return !property.IsGetNullable && !property.PropertyType.IsValueType && IsCarried(property, owner)
                && property.Get!(JsonSerializer.Deserialize("{}"u8, owner)!) is null;
        }
#pragma warning disable CA1031 // The type has required properties, or its constructor refuses empty arguments. Nothing can be told then.
        catch (Exception)
#pragma warning restore CA1031
        {
            return false;
        }
    }

    public static bool IsCarried(JsonPropertyInfo property, JsonTypeInfo owner) => property.Get is not null
        && (property.Set is not null
            || property.AssociatedParameter is not null
            || (property.ObjectCreationHandling ?? owner.PreferredPropertyObjectCreationHandling ?? owner.Options.PreferredObjectCreationHandling)
                == JsonObjectCreationHandling.Populate);

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimmed)]
    private static string? DroppedMember(JsonTypeInfo info, JsonPropertyInfo[] carried)
    {
        // Accessors that are written by hand may keep their value in any private field.
        bool hasAccessors = carried.Any(static property =>
            property.AttributeProvider is PropertyInfo { GetMethod: { } getter } && !getter.IsDefined(typeof(CompilerGeneratedAttribute)));

        // What is fixed by the only constructor is computed again from what was carried.
        bool hasOneConstructor = info.ConstructorAttributeProvider is ConstructorInfo used
            && info.Type.GetConstructors(Declared).All(other => other == used || other.IsDefined(typeof(CompilerGeneratedAttribute)));
        for (Type? type = info.Type; type is not null; type = type.BaseType)
        {
            foreach (FieldInfo field in type.GetFields(Declared))
            {
                // The compiler names the field of a property <Name>k__BackingField, and that of a primary constructor's parameter <name>P.
                string name = field.Name.Split('>')[0].TrimStart('<');
                PropertyInfo? property = Array.Find(type.GetProperties(Declared), property => property.Name == name);
                bool isKept = carried.Any(kept => NameOf(kept) == name)
                    || field.IsDefined(typeof(JsonIgnoreAttribute)) || property?.IsDefined(typeof(JsonIgnoreAttribute)) == true
                    || (hasAccessors && property is null && !field.IsPublic)
                    || (hasOneConstructor && field.IsInitOnly && property?.SetMethod is null && MayBeDerived(field.FieldType));
                if (!isKept)
                {
                    return name;
                }
            }
        }

        return null;
    }

    /// <summary>An object can change after the constructor. An id or a time is usually drawn there, and each member would draw another.</summary>
    private static bool MayBeDerived(Type type) =>
        type == typeof(string) || (type.IsValueType && (Nullable.GetUnderlyingType(type) ?? type).Name is not ("Guid" or "DateTime" or "DateTimeOffset"));

    private static string NameOf(JsonPropertyInfo property) => (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;
}
