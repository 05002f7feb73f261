using System.Reflection;
using System.Reflection.Emit;
using Step = (System.Reflection.Emit.OpCode Code, object? Operand);

namespace Cluster.Data.Pipelines;

/// <summary>
/// Recognizes the usual functions of a group, whose calls of aggregates cannot depend on the values of other aggregates. They need no
/// <see cref="CallHashes"/>. A function that is not recognized only runs more slowly.
/// </summary>
internal static class FixedCalls
{
    public static bool AreIn(MethodInfo function)
    {
        var steps = MethodCode.Resolved(function).ToArray();
        var inner = GroupCalls.Reached(function).Skip(1).SelectMany(MethodCode.Resolved).ToArray();
        if (function.GetMethodBody() is not { ExceptionHandlingClauses.Count: 0 } || !KeepsGroup(function, steps) || steps.Any(MayLoop)
            || inner.Any(Asks) || AssignsOuterVariable(inner) || steps.Any(LoadsMethodOfObject))
        {
            return false;
        }

        var (first, last) = (Math.Max(0, Array.FindIndex(steps, Asks)), Array.FindLastIndex(steps, Asks));
        var variables = steps.Select(step => step.Operand).OfType<FieldInfo>().Where(IsVariable).ToArray();
        return Enumerable.Range(first, last + 1 - first).All(at => IsFixed(steps.AsSpan(0, at), steps[at]))
            && ((variables.Length == 0 && !steps.Any(CallsInnerFunction))
                || (variables.All(HoldsValue) && !steps[first..(last + 1)].Any(MayChangeVariable)));
    }

    /// <summary>Whether this is a field in which the compiler keeps a delegate that it creates once.</summary>
    public static bool IsCache(object? operand) => operand is FieldInfo { Name: ['<', ..] } field && IsDelegate(field.FieldType);

    /// <summary>Whether an instruction reads something that may differ between an item and its group, as a window's bounds may.</summary>
    public static bool Asks(Step step) => CallsGroup(step) && step.Operand is MethodInfo { Name: not "get_Key" };

    private static bool CallsGroup(Step step) => step.Operand is MethodInfo called && GroupCalls.IsGroup(called.DeclaringType);

    /// <summary>Whether the function loads its group only to call it, or to let a lambda capture it.</summary>
    private static bool KeepsGroup(MethodInfo function, Step[] steps)
    {
        var argument = function.IsStatic ? OpCodes.Ldarg_0 : OpCodes.Ldarg_1;
        return !steps.Any(step => step.Operand is MethodBase called && GroupCalls.TakesGroup(called))
            && steps.Count(step => step.Code == argument || (step.Code == OpCodes.Ldfld && IsCapturedGroup(step)))
            == steps.Count(step => CallsGroup(step) || (step.Code == OpCodes.Stfld && IsCapturedGroup(step)));

        static bool IsCapturedGroup(Step step) =>
            step.Operand is FieldInfo field && IsVariable(field) && GroupCalls.IsGroup(field.FieldType);
    }

    /// <summary>False for a branch in the user's code, and for an aggregate whose selector is not written in place.</summary>
    private static bool IsFixed(ReadOnlySpan<Step> before, Step step) => step.Code.FlowControl == FlowControl.Cond_Branch
        ? IsCache(before[^2].Operand) && before[^1].Code == OpCodes.Dup
        : !Asks(step) || ((MethodInfo)step.Operand!).GetParameters() is [] || before[^2].Code == OpCodes.Ldftn
            || IsCache(before[^1].Operand) || (before[^2].Code == OpCodes.Stfld && IsCache(before[^2].Operand));

    private static bool MayLoop(Step step) => step.Code == OpCodes.Switch
        || step is { Code.FlowControl: FlowControl.Branch or FlowControl.Cond_Branch, Operand: < 0L };

    private static bool LoadsMethodOfObject(Step step) => (step.Code == OpCodes.Ldftn || step.Code == OpCodes.Ldvirtftn)
        && step.Operand is MethodInfo { IsStatic: false } method && !MethodCode.IsClosure(method.DeclaringType!);

    private static bool AssignsOuterVariable(Step[] steps) => steps.Any(step =>
        step is { Code.Name: "stfld" or "stsfld", Operand: FieldInfo field } && IsVariable(field)
        && !steps.Any(other => other.Operand is ConstructorInfo creates && creates.DeclaringType == field.DeclaringType));

    private static bool CallsInnerFunction(Step step) =>
        step.Code != OpCodes.Ldftn && step.Operand is MethodInfo { Name: ['<', ..] or nameof(Action.Invoke) };

    private static bool MayChangeVariable(Step step) => step.Operand is MethodBase { DeclaringType: var type }
        ? step.Code != OpCodes.Ldftn && !CallsGroup(step) && !(step.Code == OpCodes.Newobj && IsDelegate(type!))
        : step.Code.Name!.Split('.')[0] is ['s', 't', ..] and not "stloc" && !IsCache(step.Operand);

    /// <summary>Whether a field is a captured variable, or a static field of the user's.</summary>
    private static bool IsVariable(FieldInfo field) => field.Name[0] != '<'
        && (field.IsStatic ? !PlanWriter.IsPlatform(field.Module.Assembly) : MethodCode.IsClosure(field.DeclaringType!));

    private static bool HoldsValue(FieldInfo variable) => variable.FieldType is var type
        && (type.IsValueType || type == typeof(string) || GroupCalls.IsGroup(type) || MethodCode.IsClosure(type));

    private static bool IsDelegate(Type type) => type.IsAssignableTo(typeof(Delegate));
}
