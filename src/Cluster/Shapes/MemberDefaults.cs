using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Cluster.Data.Pipelines;

namespace Cluster.Shapes;

/// <summary>Finds the value that a new member gets in values that were stored without it.</summary>
internal static class MemberDefaults
{
    /// <summary>Gets the parameter's default, the property's initial value, or null if the member is declared nullable.</summary>
    public static bool TryGet(Type? owner, MemberInfo? member, out object? value)
    {
        value = null;
        if (owner is null || member is null)
            return false;
        if (!TypeShapes.IsUsers(owner) || member.IsDefined(typeof(RequiredMemberAttribute)))
            return false;

        var type = RecordShape.TypeOf(member);
        var constructors = ConstructorsOf(owner).Union(ConstructorsOf(member.DeclaringType!)).ToList();
        var parameter = ParameterOf(constructors, member);
        if (parameter is { HasDefaultValue: true })
        {
            // Reflection returns a number for a nullable enum, and null for the default of a struct.
            value = parameter.DefaultValue is { } number && Nullable.GetUnderlyingType(type) is { IsEnum: true } named
                ? Enum.ToObject(named, number)
                : parameter.DefaultValue ?? ZeroOf(type);
            return true;
        }

        var shortest = ConstructorsOf(owner).FirstOrDefault();
        var arguments = new object?[shortest?.GetParameters().Length ?? 0];
        if (parameter is null || arguments.Length == 0)
        {
            if (owner.IsAbstract
                || (arguments.Length > 0 && constructors.Exists(constructor => ComputesFromArguments(constructor, member))))
            {
                return false;
            }

            try
            {
                var blank = shortest?.Invoke(arguments) ?? RuntimeHelpers.GetUninitializedObject(owner);
                value = member is PropertyInfo initialized ? initialized.GetValue(blank) : ((FieldInfo)member).GetValue(blank);
            }
            catch (TargetInvocationException)
            {
                // The constructor rejected the placeholder arguments, so the initial value is unknown.
                return false;
            }
        }

        var context = new NullabilityInfoContext();
        var nullability = member is PropertyInfo property ? context.Create(property) : context.Create((FieldInfo)member);
        return value is not null || nullability.ReadState == NullabilityState.Nullable;
    }

    /// <summary>A default that Orleans would not set, or null. Orleans runs only a parameterless constructor.</summary>
    public static object? MissedByOrleans(Type? owner, MemberInfo? member) =>
        owner is not null && (owner.IsValueType || owner.GetConstructor(Type.EmptyTypes) is null)
        && TryGet(owner, member, out var value) && !Equals(value, ZeroOf(RecordShape.TypeOf(member!)))
            ? value
            : null;

    /// <summary>Whether a missing member may get something other than zero or null. Runs no constructor that has parameters.</summary>
    public static bool HasOtherThanZero(Type owner, MemberInfo member)
    {
        if (member is PropertyInfo property && property.GetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) != true)
            return true;

        var constructors = ConstructorsOf(owner).Union(ConstructorsOf(member.DeclaringType!)).ToList();
        return ParameterOf(constructors, member) is null && !ConstructorsOf(owner).Any(each => each.GetParameters().Length == 0)
            ? constructors.SelectMany(MethodCode.Resolved).Any(step => Sets(step.Operand, member))
            : TryGet(owner, member, out var value) && !Equals(value, ZeroOf(RecordShape.TypeOf(member)));
    }

    public static object? ZeroOf(Type type) => Array.CreateInstance(type, 1).GetValue(0);

    private static ParameterInfo? ParameterOf(List<ConstructorInfo> constructors, MemberInfo member) =>
        constructors.SelectMany(constructor => constructor.GetParameters()).FirstOrDefault(parameter =>
            parameter.ParameterType == RecordShape.TypeOf(member)
            && member.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase));

    private static bool Sets(object? operand, MemberInfo member) => operand is MemberInfo { Name: var name }
        && (name == member.Name || name == $"set_{member.Name}" || name == $"<{member.Name}>k__BackingField");

    /// <summary>Returns the constructors by ascending parameter count, excluding a record's copy constructor.</summary>
    private static IEnumerable<ConstructorInfo> ConstructorsOf(Type type) =>
        type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(constructor => constructor.IsPublic || constructor.GetParameters() is not [var only] || only.ParameterType != type)
            .OrderBy(constructor => constructor.GetParameters().Length);

    /// <summary>Detects an initializer such as <c>Gross { get; init; } = Net * 2</c>, which provides no constant default.</summary>
    public static bool ComputesFromArguments(ConstructorInfo constructor, MemberInfo member)
    {
        var usesArgument = false;
        foreach (var (code, operand) in MethodCode.Resolved(constructor))
        {
            if (usesArgument && Sets(operand, member))
                return true;

            var loadsArgument = code != OpCodes.Ldarg_0 && code.Name!.StartsWith("ldarg", StringComparison.Ordinal);
            usesArgument = code != OpCodes.Stfld && (usesArgument || loadsArgument);
        }

        return false;
    }
}
