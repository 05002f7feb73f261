using System.Globalization;
using Cluster.Client;
using Mono.Cecil;

namespace Cluster.Tests.Architecture;

/// <summary>The libraries run under the user's culture. These are the uses of a culture that no analyzer reports.</summary>
public sealed class CultureTests
{
    private static readonly string[] Libraries =
        ["Cluster", .. OwnAssemblies.OfSilo, "Cluster.Formats", "Cluster.Learning.Training", "Cluster.PgWire"];

    private static readonly string[] Orderings =
        ["Order", "OrderDescending", "OrderBy", "OrderByDescending", "ThenBy", "ThenByDescending", "MinBy", "MaxBy", "Sort"];

    [LongFact]
    public void Tests_HaveNamedCultures() => Assert.Equal("1,5", 1.5.ToString(CultureInfo.GetCultureInfo("de-DE")));

    [LongFact]
    public void Libraries_InterpolateWithTheInvariantCulture() => Assert.Empty(CallersOf(called =>
        called is { Name: "ToStringAndClear", DeclaringType.Scope: AssemblyNameReference }, except: "System.Runtime.CompilerServices"));

    [LongestFact]
    public void Libraries_OrderStringsWithAComparer() => Assert.Empty(CallersOf(called =>
        called is GenericInstanceMethod ordering && Orderings.Contains(ordering.Name) && IsOrHasString(ordering.GenericArguments[^1])
        && !ordering.Parameters[^1].ParameterType.Name.Contains("Compar", StringComparison.Ordinal)));

    private static bool IsOrHasString(TypeReference key) => key.MetadataType == MetadataType.String
        || (key is GenericInstanceType { Namespace: "System" } tuple && tuple.GenericArguments.Any(IsOrHasString));

    private static List<string> CallersOf(Func<MethodReference, bool> isBanned, string? except = null)
    {
        var callers = new List<string>();
        foreach (var library in Libraries)
        {
            using var module = ModuleDefinition.ReadModule(Path.Combine(AppContext.BaseDirectory, $"{library}.dll"));
            callers.AddRange(
                from type in module.GetTypes()
                where type.Namespace != except
                from method in type.Methods
                where method.HasBody && method.Body.Instructions.Select(step => step.Operand).OfType<MethodReference>().Any(isBanned)
                select method.FullName);
        }

        return callers;
    }
}
