using System.Reflection;

namespace Cluster.Data.Pipelines;

/// <summary>Values of a type cannot be sent to the silos.</summary>
internal sealed class CannotTravelException(Type type, string reason) : Exception($"{TypeNames.Of(type)}: {reason}")
{
    public string Reason { get; } = reason;

    public Type Type { get; } = type;

    /// <summary>Rejects a value of a derived type, since only the members of the declared type would be written.</summary>
    public static void ThrowIfDerived<T>(T value)
    {
        if (typeof(T).IsValueType || value!.GetType() == typeof(T))
            return;

        if (!typeof(T).IsInterface && !typeof(T).IsArray && !HasOnlyItems(typeof(T), value.GetType()))
            throw Derived(typeof(T), value.GetType());
    }

    public static CannotTravelException Derived(Type declared, Type actual) => new(
        actual,
        $"it is declared as its base type {TypeNames.Of(declared)}, and would lose its own type when it is stored or sent. "
        + $"Declare it as {TypeNames.Of(actual)}, or use one record with a nullable property for each case.");

    /// <summary>Finds a class such as <c>Tags : List&lt;string&gt;</c>, which loses no data as its base type.</summary>
    private static bool HasOnlyItems(Type declared, Type actual) => actual == declared
        ? declared.Namespace == typeof(List<>).Namespace
        : actual.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly).Length == 0
            && HasOnlyItems(declared, actual.BaseType!);
}
