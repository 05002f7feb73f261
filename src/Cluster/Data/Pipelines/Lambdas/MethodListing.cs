using System.Buffers.Binary;
using System.Globalization;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace Cluster.Data.Pipelines;

/// <summary>
/// A function's instructions as text that stays the same from build to build while the function does. Streams store its hashes, so the text
/// must not change.
/// </summary>
internal static class MethodListing
{
    private static readonly ConditionalWeakTable<MethodBase, object> Numbers = [];

    /// <summary>A hash of the method's own instructions.</summary>
    public static int NumberOf(MethodBase method) =>
        (int)Numbers.GetValue(
            method, method => BinaryPrimitives.ReadInt32LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(Own(method)))));

    /// <summary>The instructions of a method and of those that it calls in its assembly.</summary>
    public static string Of(MethodBase method) => string.Join('\n', Reached(method, called => called.Module == method.Module).Select(Own));

    /// <summary>Returns the method, followed by the user methods that it reaches through calls that satisfy the predicate.</summary>
    public static IReadOnlyList<MethodBase> Reached(MethodBase method, Func<MethodBase, bool> follows)
    {
        List<MethodBase> reached = [method];
        HashSet<(Module, int)> seen = [(method.Module, method.MetadataToken)];

        // The stored hashes of synchronous functions leave out the bodies of async methods.
        var isAsync = method is MethodInfo { ReturnType: var type } && type.IsAssignableTo(typeof(Task));
        for (var i = 0; i < reached.Count; i++)
        {
            reached.AddRange(MethodCode.Resolved(reached[i]).Select(step => step.Operand)
                .Append(isAsync ? MethodCode.AsyncBodyOf(reached[i]) : null).OfType<MethodBase>()
                .Where(called =>
                    !PlanWriter.IsPlatform(called.Module.Assembly) && follows(called) && seen.Add((called.Module, called.MetadataToken))));
        }

        return reached;
    }

    private static string Own(MethodBase method) => PlanWriter.IsPlatform(method.Module.Assembly)
        ? method.Name
        : string.Join(
            ';',
            MethodCode.Resolved(method).Where(step => step.Code != OpCodes.Nop).Select(step => $"{step.Code.Name} {TextOf(step.Operand)}"));

    private static string? TextOf(object? operand) => operand switch
    {
        // The compiler numbers lambdas, closures and anonymous types in the order of the source.
        MemberInfo { Name: var name }
            when name.Contains('<', StringComparison.Ordinal) && !name.EndsWith("Field", StringComparison.Ordinal) => "<>",
        MemberInfo member => member.Name,
        _ => Convert.ToString(operand, CultureInfo.InvariantCulture),
    };
}
