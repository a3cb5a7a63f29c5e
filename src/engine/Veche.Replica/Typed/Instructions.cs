using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;
using Veche.Replica.Integrity;

namespace Veche.Replica;

/// <summary>Reads compiled methods (ECMA-335, partition III). A program that is compiled ahead of time has none to read.</summary>
internal static class Instructions
{
    private const byte TwoBytePrefix = 0xFE;

    private static readonly Dictionary<short, OpCode> Codes =
        typeof(OpCodes).GetFields().Select(static field => (OpCode)field.GetValue(null)!).ToDictionary(static code => code.Value);

    /// <summary>An operand is a member, a string literal, or its bytes in hexadecimal.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "It reads the code as it runs, trimmed or not.")]
    public static List<(OpCode Code, object? Operand)> Of(MethodBase method)
    {
        List<(OpCode, object?)> instructions = [];
        byte[] il = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (int at = 0; at < il.Length;)
        {
            OpCode code = Codes[il[at] == TwoBytePrefix ? (short)((il[at++] << 8) | il[at++]) : il[at++]];
            int length = code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(il, at)),
                _ => 4,
            };
            instructions.Add((code, code.OperandType switch
            {
                OperandType.InlineField or OperandType.InlineMethod or OperandType.InlineType or OperandType.InlineTok => method.Module.ResolveMember(
                    BitConverter.ToInt32(il, at), method.DeclaringType?.GetGenericArguments(), method.IsGenericMethod ? method.GetGenericArguments() : null),
                OperandType.InlineString => method.Module.ResolveString(BitConverter.ToInt32(il, at)),
                _ => Convert.ToHexString(il, at, length),
            }));
            at += length;
        }

        return instructions;
    }

    /// <summary>Of a method, and of all that it calls directly in its assembly. Two builds of one source give the same, also with other line endings.</summary>
    public static ulong HashOf(MethodBase root)
    {
        List<MethodBase> methods = [root];
        HashSet<int> seen = [root.MetadataToken];
        ulong hash = 0;
        for (int i = 0; i < methods.Count; i++)
        {
            foreach ((OpCode code, object? operand) in Of(methods[i]))
            {
                if (operand is MethodBase called && called.Module == root.Module && seen.Add(called.MetadataToken))
                {
                    methods.Add(called);
                }

                // The compiler numbers its own names by their place in the class.
                string text = operand is MemberInfo member ? member.Name.Split('>')[0] : $"{operand}".ReplaceLineEndings("\n");
                hash = StateDigest.Mix(hash + StateHasher.FormatOf([$"{code.Name} {text}"]));
            }
        }

        return hash;
    }
}
