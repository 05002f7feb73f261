using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Cluster.Data.Pipelines;

/// <summary>
/// The silos compare keys by their members, in order. A key type may have its own <c>Equals</c> or <c>CompareTo</c> only if that does the
/// same.
/// </summary>
internal static class KeyRules
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly string[] PlainCalls =
    [
        "Equals", "ReferenceEquals", "op_Equality", "op_Inequality", "GetType", "GetTypeFromHandle", "get_EqualityContract", "get_Default",
        "get_Ordinal", "CompareTo", "Compare", "CompareOrdinal", ".ctor", "get_HasValue", "GetValueOrDefault", "ThrowIfNull",
    ];

    private static readonly string[] Arithmetic =
        ["neg", "not", "xor", "mul", "div", "rem", "shr", "cgt", "clt", "bgt", "blt", "bge", "ble"];

    /// <exception cref="ArgumentException">The key, or a part of it, has a rule of its own.</exception>
    public static void ThrowIfOwn(Type? key, bool isSorted)
    {
        try
        {
            Check(key, isSorted ? nameof(IComparable.CompareTo) : nameof(Equals), []);
        }
        catch (CannotTravelException e)
        {
            throw new ArgumentException($"A key cannot be {e.Message}", e);
        }
    }

    private static void Check(Type? type, string rule, HashSet<Type> seen)
    {
        if (type is null || type.IsEnum || !seen.Add(type))
            return;

        var isPlatform = PlanWriter.IsPlatform(type.Assembly);
        var methods = type.GetMethods(Instance).Where(method => method.Name.Split('.')[^1] == rule && IsHandWritten(method)).ToList();
        if (methods.Count > 0 && !ComparesMembers(type, methods, isSorted: rule != nameof(Equals)))
        {
            throw new ArgumentException(
                $"The key type {TypeNames.Of(type)} has its own {rule}, but the silos compare keys by their properties. "
                + "Select the values that it compares as the key, such as a tuple of them.");
        }

        foreach (var part in isPlatform ? type.GenericTypeArguments : type.GetFields(Instance).Select(field => field.FieldType))
            Check(part, rule, seen);
    }

    private static bool IsHandWritten(MethodInfo method) => !PlanWriter.IsPlatform(method.Module.Assembly)
        && !method.IsDefined(typeof(CompilerGeneratedAttribute)) && !method.DeclaringType!.IsDefined(typeof(CompilerGeneratedAttribute));

    private static bool ComparesMembers(Type type, List<MethodInfo> methods, bool isSorted)
    {
        var members = RecordShape.Of(type).Members.Select(member => member.Name).ToList();
        var steps = methods.SelectMany(MethodCode.Resolved).ToList();
        var (own, others) = (new List<string>(), new List<string>());
        foreach (var (before, (code, operand)) in steps.Zip(steps.Skip(1)))
        {
            var name = (operand as MemberInfo)?.Name.Replace("get_", "", StringComparison.Ordinal);
            if (name is not null && members.Contains(name))
            {
                (before.Code == OpCodes.Ldarg_0 ? own : others).Add(name);
                if (isSorted && others.Count > own.Count)
                    return false;
            }
            else if (Arithmetic.Contains(code.Name!.Replace(".s", "", StringComparison.Ordinal))
                || (operand is MethodBase called && !IsPlain(called, before.Code)))
            {
                return false;
            }
        }

        return isSorted ? own.Distinct().SequenceEqual(members) : !members.Except(own).Any();
    }

    /// <summary>A call with a <see cref="StringComparison"/> must pass <c>Ordinal</c>, which is 4.</summary>
    private static bool IsPlain(MethodBase called, OpCode before) => PlainCalls.Contains(called.Name)
        && (before == OpCodes.Ldc_I4_4 || called.GetParameters().All(
            parameter => parameter.ParameterType != typeof(StringComparison) && parameter.Name != "ignoreCase"));
}
