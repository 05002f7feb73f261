using System.Buffers.Binary;
using System.Numerics;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Cluster.Data.Pipelines;

/// <summary>
/// Reads a method's IL. The compiler puts the captured variables of all lambdas in a block into one closure, so only the IL shows which of
/// them a given lambda needs.
/// </summary>
internal static class MethodCode
{
    private static readonly Dictionary<short, OpCode> OpCodesByValue = typeof(OpCodes).GetFields(BindingFlags.Public | BindingFlags.Static)
        .Select(field => (OpCode)field.GetValue(null)!)
        .ToDictionary(code => code.Value);

    /// <summary>Whether a type was made by the compiler to hold captured variables.</summary>
    public static bool IsClosure(Type type) =>
        type.Name.StartsWith("<>c", StringComparison.Ordinal) && type.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);

    /// <summary>
    /// The fields that a method reads or writes, and those of the methods that the compiler made for it; null when its code cannot be read.
    /// </summary>
    public static HashSet<(Module Module, int Token)>? FieldsUsed(MethodBase method)
    {
        var fields = new HashSet<(Module, int)>();
        var seen = new HashSet<MethodBase>();
        var next = new Stack<MethodBase>([method]);
        while (next.TryPop(out var at))
        {
            if (!seen.Add(at))
                continue;

            if (Instructions(at) is not { } instructions)
                return null;

            if (AsyncBodyOf(at) is { } body)
                next.Push(body);

            foreach (var (code, token, _) in instructions)
            {
                if (code.OperandType == OperandType.InlineField)
                {
                    fields.Add(Definition(at.Module.ResolveField((int)token, TypeArguments(at), MethodArguments(at))!));
                }
                else if (code.OperandType is OperandType.InlineMethod or OperandType.InlineTok
                    && at.Module.ResolveMember(
                        (int)token, TypeArguments(at), MethodArguments(at)) is MethodBase { DeclaringType: { } type } called
                    && called.Module == method.Module && (called.Name.StartsWith('<') || type.Name.StartsWith('<')))
                {
                    // A nested function or an iterator. An iterator's code is in the other methods of the constructed type.
                    next.Push(called);
                    foreach (var beside in called.IsConstructor && !IsClosure(type) ? type.GetMethods(Everything) : [])
                        next.Push(beside);
                }
            }
        }

        return fields;
    }

    /// <summary>The code of an async method. In an optimized build, no instruction of the method leads there.</summary>
    public static MethodInfo? AsyncBodyOf(MethodBase method) => method.GetCustomAttribute<AsyncStateMachineAttribute>()
        ?.StateMachineType.GetMethod(nameof(IAsyncStateMachine.MoveNext), Everything);

    /// <summary>Identifies a field independently of its declaring type's generic arguments.</summary>
    public static (Module Module, int Token) Definition(FieldInfo field) => (field.Module, field.MetadataToken);

    /// <summary>Whether a function does nothing but call a method with its argument, or is that method.</summary>
    public static bool IsCallOf(Delegate function, MethodInfo method)
    {
        if (function.Method == method)
            return true;

        var loadArgument = function.Method.IsStatic ? OpCodes.Ldarg_0 : OpCodes.Ldarg_1;
        return Instructions(function.Method) is [var (load, _, _), var (call, token, _), var (end, _, _)]
            && (load, call, end) == (loadArgument, OpCodes.Call, OpCodes.Ret)
            && function.Method.Module.ResolveMethod((int)token, TypeArguments(function.Method), MethodArguments(function.Method)) == method;
    }

    private const BindingFlags Everything =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static Type[]? TypeArguments(MethodBase method) =>
        method.DeclaringType is { IsGenericType: true } type ? type.GetGenericArguments() : null;

    private static Type[]? MethodArguments(MethodBase method) => method.IsGenericMethod ? method.GetGenericArguments() : null;

    /// <summary>Returns a method's instructions with resolved operands, or none if its IL cannot be read.</summary>
    public static IEnumerable<(OpCode Code, object? Operand)> Resolved(MethodBase method) =>
        (Instructions(method) ?? []).Select(step => (step.Code, step.Code.OperandType switch
        {
            OperandType.InlineField or OperandType.InlineMethod or OperandType.InlineTok or OperandType.InlineType =>
                method.Module.ResolveMember((int)step.Operand, TypeArguments(method), MethodArguments(method)),
            OperandType.InlineString => method.Module.ResolveString((int)step.Operand),
            OperandType.InlineNone or OperandType.InlineSig => null,
            _ => (object?)step.Operand,
        }));

    /// <summary>The offset after each instruction, from which its branch is counted.</summary>
    public static int[] EndsOfInstructions(MethodBase method) => [.. (Instructions(method) ?? []).Select(step => step.End)];

    /// <summary>How many values an instruction takes from the evaluation stack, and how many it leaves there.</summary>
    public static (int Pops, int Pushes) EffectOf(OpCode code, object? operand)
    {
        if (code.StackBehaviourPop != StackBehaviour.Varpop || operand is not MethodBase called)
            return (Count(code.StackBehaviourPop), Count(code.StackBehaviourPush));

        var creates = code == OpCodes.Newobj;
        var returns = called is MethodInfo method && method.ReturnType != typeof(void);
        var popsTarget = !called.IsStatic && !creates;
        var pushes = creates || returns ? 1 : 0;
        return (called.GetParameters().Length + (popsTarget ? 1 : 0), pushes);

        // The names list the values, as in Popref_popi.
        static int Count(StackBehaviour values) =>
            values is StackBehaviour.Pop0 or StackBehaviour.Push0 or StackBehaviour.Varpop ? 0 : values.ToString().Split('_').Length;
    }

    private static List<(OpCode Code, long Operand, int End)>? Instructions(MethodBase method)
    {
        if (method.GetMethodBody()?.GetILAsByteArray() is not { } code)
            return null;

        var instructions = new List<(OpCode, long, int)>();
        for (var at = 0; at < code.Length;)
        {
            // Two-byte opcodes begin with FE.
            var value = (short)code[at++];
            value = value == 0xFE ? (short)((0xFE << 8) | code[at++]) : value;
            var opCode = OpCodesByValue[value];
            var length = OperandLength(opCode, code.AsSpan(at));
            instructions.Add((opCode, length <= sizeof(long) ? (long)new BigInteger(code.AsSpan(at, length)) : 0, at + length));
            at += length;
        }

        return instructions;
    }

    private static int OperandLength(OpCode code, ReadOnlySpan<byte> operand) => code.OperandType switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
        OperandType.InlineVar => 2,
        OperandType.InlineI8 or OperandType.InlineR => 8,
        OperandType.InlineSwitch => sizeof(int) * (1 + BinaryPrimitives.ReadInt32LittleEndian(operand)),
        _ => sizeof(int),
    };
}
