using System.Reflection;
using System.Reflection.Emit;
using Step = (System.Reflection.Emit.OpCode Code, object? Operand);

namespace Cluster.Data.Pipelines;

/// <summary>
/// Recognizes the usual functions of a group, whose calls of aggregates cannot depend on the values of other aggregates. They need no
/// <see cref="CallHashes"/>. A function that is not recognized only runs more slowly.
/// </summary>
/// <remarks>
/// The checks read the function's IL. The compiler turns <c>g => g.Sum(sale => sale.Amount)</c> into:
/// <code>
///       ldarg.1                    // the group
///       ldsfld   cache             // the selector's delegate, if it exists already
///       dup
///       brtrue.s sum               // a branch of the compiler's, not of the user's
///       pop
///       ldsfld   lambdas
///       ldftn    sale => sale.Amount
///       newobj   Func
///       dup
///       stsfld   cache
/// sum:  callvirt Group.Sum
///       ret
/// </code>
/// </remarks>
internal static class FixedCalls
{
    public static bool AreIn(MethodInfo function)
    {
        var steps = MethodCode.Resolved(function).ToArray();
        var inner = GroupCalls.Reached(function).Skip(1).SelectMany(MethodCode.Resolved).ToArray();
        if (function.GetMethodBody() is not { ExceptionHandlingClauses.Count: 0 } || !KeepsGroup(function, steps) || steps.Any(MayLoop))
            return false;

        var mayHideEffects = inner.Any(Asks) || AssignsOuterVariable(inner) || steps.Any(LoadsMethodOfObject);
        if (mayHideEffects)
            return false;

        // The code before the first aggregate knows no aggregate's value, and the code after the last one cannot affect a call.
        var (first, last) = (Math.Max(0, Array.FindIndex(steps, Asks)), Array.FindLastIndex(steps, Asks));
        var variables = steps.Select(step => step.Operand).OfType<FieldInfo>().Where(IsVariable).ToArray();
        if (!Enumerable.Range(first, last + 1 - first).All(at => IsFixed(steps.AsSpan(0, at), steps[at])))
            return false;

        if (variables.Length == 0 && !steps.Any(CallsInnerFunction))
            return true;

        // A selector may read these variables, so they must stay the same between the calls.
        return variables.All(HoldsValue) && !steps[first..(last + 1)].Any(MayChangeVariable);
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
        if (steps.Any(step => step.Operand is MethodBase called && GroupCalls.TakesGroup(called)))
            return false;

        var loads = steps.Count(step => step.Code == argument || (step.Code == OpCodes.Ldfld && IsCapturedGroup(step)));
        var uses = steps.Count(step => CallsGroup(step) || (step.Code == OpCodes.Stfld && IsCapturedGroup(step)));
        return loads == uses;

        static bool IsCapturedGroup(Step step) =>
            step.Operand is FieldInfo field && IsVariable(field) && GroupCalls.IsGroup(field.FieldType);
    }

    /// <summary>False for a branch in the user's code, and for an aggregate whose selector is not written in place.</summary>
    private static bool IsFixed(ReadOnlySpan<Step> before, Step step)
    {
        if (step.Code.FlowControl == FlowControl.Cond_Branch)
            return EndsWithTestOfCache(before);

        var takesSelector = Asks(step) && ((MethodInfo)step.Operand!).GetParameters() is not [];
        return !takesSelector || EndsWithLambda(before);
    }

    /// <summary>Matches <c>ldsfld cache; dup</c>, after which the compiler skips the creation of a delegate.</summary>
    private static bool EndsWithTestOfCache(ReadOnlySpan<Step> steps) => IsCache(steps[^2].Operand) && steps[^1].Code == OpCodes.Dup;

    /// <summary>Matches the three ways in which the compiler leaves a lambda's delegate on the stack.</summary>
    private static bool EndsWithLambda(ReadOnlySpan<Step> steps)
    {
        var (secondLast, last) = (steps[^2], steps[^1]);
        var isNew = secondLast.Code == OpCodes.Ldftn; // ldftn lambda; newobj Func
        var isCachedStatically = IsCache(last.Operand); // dup; stsfld cache
        var isCachedInClosure = secondLast.Code == OpCodes.Stfld && IsCache(secondLast.Operand); // stfld cache; ldloc
        return isNew || isCachedStatically || isCachedInClosure;
    }

    private static bool MayLoop(Step step) => step.Code == OpCodes.Switch
        || step is { Code.FlowControl: FlowControl.Branch or FlowControl.Cond_Branch, Operand: < 0L };

    private static bool LoadsMethodOfObject(Step step) => (step.Code == OpCodes.Ldftn || step.Code == OpCodes.Ldvirtftn)
        && step.Operand is MethodInfo { IsStatic: false } method && !MethodCode.IsClosure(method.DeclaringType!);

    private static bool AssignsOuterVariable(Step[] steps) => steps.Any(step =>
        step is { Code.Name: "stfld" or "stsfld", Operand: FieldInfo field } && IsVariable(field)
        && !steps.Any(other => other.Operand is ConstructorInfo creates && creates.DeclaringType == field.DeclaringType));

    private static bool CallsInnerFunction(Step step) =>
        step.Code != OpCodes.Ldftn && step.Operand is MethodInfo { Name: ['<', ..] or nameof(Action.Invoke) };

    private static bool MayChangeVariable(Step step)
    {
        if (step.Operand is not MethodBase called)
            return StoresOutsideLocals(step.Code) && !IsCache(step.Operand);

        // Any other call may run the user's code.
        var createsDelegate = step.Code == OpCodes.Ldftn || (step.Code == OpCodes.Newobj && IsDelegate(called.DeclaringType!));
        return !createsDelegate && !CallsGroup(step);
    }

    /// <summary>True for <c>stfld</c>, <c>stsfld</c>, <c>stelem</c> and all other stores except <c>stloc</c>.</summary>
    private static bool StoresOutsideLocals(OpCode code) =>
        code.Name!.StartsWith("st", StringComparison.Ordinal) && !code.Name.StartsWith("stloc", StringComparison.Ordinal);

    /// <summary>Whether a field is a captured variable, or a static field of the user's.</summary>
    private static bool IsVariable(FieldInfo field) => field.Name[0] != '<'
        && (field.IsStatic ? !PlanWriter.IsPlatform(field.Module.Assembly) : MethodCode.IsClosure(field.DeclaringType!));

    private static bool HoldsValue(FieldInfo variable)
    {
        var type = variable.FieldType;
        var isValue = type.IsValueType || type == typeof(string);
        return isValue || GroupCalls.IsGroup(type) || MethodCode.IsClosure(type);
    }

    private static bool IsDelegate(Type type) => type.IsAssignableTo(typeof(Delegate));
}
