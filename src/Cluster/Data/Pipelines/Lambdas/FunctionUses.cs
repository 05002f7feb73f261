using System.CodeDom.Compiler;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Cluster.Data.Uploads;

namespace Cluster.Data.Pipelines;

/// <summary>
/// Follows a function through the user's code, to find the static fields that it uses and the variables that it changes. This class finds
/// the methods that are reached. An <see cref="OriginTracker"/> reads each of them.
/// </summary>
/// <remarks>
/// The check catches common mistakes, and proves nothing. It does not see:
/// <list type="bullet">
/// <item>code that is reached by reflection or <c>dynamic</c>, or that belongs to a package;</item>
/// <item>a change of a delegate's argument, as in <c>boxes.ForEach(box => box.N++)</c>;</item>
/// <item>a change through a value that <see cref="OriginTracker"/> or <see cref="PlatformCalls"/> loses track of.</item>
/// </list>
/// </remarks>
internal sealed class FunctionUses(Assembly? own)
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>
    /// Code such as <c>F&lt;T&gt;() => F&lt;List&lt;T&gt;&gt;()</c> has endless instantiations. They share their instructions, so the later
    /// ones could add only their own copies of static fields.
    /// </summary>
    private const int MaxInstantiations = 100;

    private static readonly string[] CalledByPlatform =
        ["ToString", "Equals", "GetHashCode", "Compare", "CompareTo", "GetEnumerator", "MoveNext"];

    private readonly HashSet<Type> _types = [];
    private readonly List<TrackedCall> _virtualCalls = [];
    private readonly Dictionary<(Module, int Token), HashSet<MemberInfo>> _instantiations = [];

    /// <summary>The origin of the result of each call that was followed. It is null until the method has been read to its end.</summary>
    public Dictionary<(MethodBase, string), FieldInfo?> Results { get; } = [];

    /// <summary>The fields of closures that hold captured variables.</summary>
    public HashSet<FieldInfo> Captured { get; } = [];

    /// <summary>The origins of the locals that the compiler has moved into closures and state machines.</summary>
    public Dictionary<FieldInfo, FieldInfo?> Hoisted { get; } = [];

    /// <summary>The instructions of each method that was reached.</summary>
    public Dictionary<MethodBase, (OpCode Code, object? Operand)[]> Methods { get; } = [];

    public List<FieldInfo> Statics { get; } = [];

    public HashSet<FieldInfo> Changed { get; } = [];

    /// <summary>The static fields that are filled on first use, each with the method that does it.</summary>
    public Dictionary<FieldInfo, MethodBase> Caches { get; } = [];

    /// <summary>Whether a type belongs to the user's projects. Packages and generated code keep caches of their own.</summary>
    public bool IsUsers(Type? type) => type is not null && !type.IsDefined(typeof(GeneratedCodeAttribute), inherit: false)
        && (type.Assembly == own || !LocalAssembly.IsLibrary(type.Assembly));

    /// <summary>Adds a function whose captured variables are sent to the silos.</summary>
    public void Add(Delegate function)
    {
        if (function.Target is { } closure)
            Capture(closure.GetType(), MethodCode.FieldsUsed(function.Method));

        Follow(function.Method);
    }

    /// <summary>Adds types of items. Readers and writers call the constructors and accessors in them.</summary>
    public void AddItems(params Type[] types)
    {
        HashSet<Type> items = [];
        Array.ForEach(types, type => See(type, items));
        _types.UnionWith(items);
        foreach (var type in items.Where(IsUsers))
        {
            var accessors = type.GetProperties(Members).SelectMany(property => property.GetAccessors());
            accessors.Concat<MethodBase>(type.GetConstructors()).ToList().ForEach(Follow);
        }
    }

    public void Follow(MethodBase method) => Walk(new(method, []));

    /// <summary>Notes a type whose objects the function may meet, and whose virtual methods it may therefore call.</summary>
    public void See(Type type, HashSet<Type>? seen = null)
    {
        if (type.ContainsGenericParameters || !(seen ?? _types).Add(type))
            return;

        var hasOwnFields = IsUsers(type) && !MethodCode.IsClosure(type) && IsEarlyInstantiation(type);
        var parts = hasOwnFields ? type.GetFields(Members).Select(field => field.FieldType) : [];
        foreach (var part in parts.Concat(type.GenericTypeArguments).Append(type.GetElementType()).OfType<Type>())
            See(part, seen);
    }

    /// <summary>Follows virtual calls into the types that have been seen, until they lead to nothing new.</summary>
    public void FollowOverrides()
    {
        for (var known = -1; known != Results.Count;)
        {
            known = Results.Count;
            foreach (var method in _types.Where(IsUsers).SelectMany(type => type.GetMethods(Members)).Where(one => one.IsVirtual).ToList())
            {
                var name = method.Name.Split('.')[^1];
                if (CalledByPlatform.Contains(name))
                    Follow(method);

                _virtualCalls.FindAll(call => call.Method.Name == name && call.Method.DeclaringType!.IsAssignableFrom(method.ReflectedType))
                    .ForEach(call => Walk(call with { Method = method }));
            }
        }
    }

    /// <summary>Notes the types and overrides that a call instruction leads to.</summary>
    public void Note(TrackedCall call)
    {
        var called = call.Method;
        if (called.IsConstructor)
            See(called.DeclaringType!);

        if (called.IsVirtual && !_virtualCalls.Exists(known => known.Method == called && known.Arguments.SequenceEqual(call.Arguments)))
            _virtualCalls.Add(call);

        if (called.DeclaringType == typeof(JsonSerializer) && called.IsGenericMethod)
            AddItems(called.GetGenericArguments());
    }

    private void Capture(Type closure, HashSet<(Module, int)>? used)
    {
        foreach (var field in closure.GetFields(Members).Where(field => used?.Contains(MethodCode.Definition(field)) != false))
        {
            if (MethodCode.IsClosure(field.FieldType))
                Capture(field.FieldType, used);
            else if (field.Name[0] != '<' && Captured.Add(field))
                See(field.FieldType);
        }
    }

    /// <summary>Reads a method and all that it calls, depth first. The callers wait in a collection, so any depth works.</summary>
    private void Walk(TrackedCall first)
    {
        var reading = new Stack<IEnumerator<TrackedCall>>();
        Begin(first);
        while (reading.TryPeek(out var calls))
        {
            try
            {
                if (calls.MoveNext())
                    Begin(calls.Current);
                else
                    reading.Pop();
            }
            catch (Exception e) when (e is FileNotFoundException or TypeLoadException)
            {
                // The method needs an optional assembly that the program lacks, so it cannot run on the silos either.
                reading.Pop();
            }
        }

        void Begin(TrackedCall call)
        {
            var isRead = IsUsers(call.Method.DeclaringType) || IsSettingOfPackage(call.Method);
            if (isRead && IsEarlyInstantiation(call.Method) && Results.TryAdd(call.Key, null))
                reading.Push(new OriginTracker(this, call).Read().GetEnumerator());
        }
    }

    private bool IsEarlyInstantiation(MemberInfo member)
    {
        var definition = (member.Module, member.MetadataToken);
        if (!_instantiations.TryGetValue(definition, out var first))
            _instantiations[definition] = first = [];

        if (first.Count < MaxInstantiations)
            first.Add(member);

        return first.Contains(member);
    }

    private static bool IsSettingOfPackage(MethodBase method) => method is { IsStatic: true, IsPublic: true, IsSpecialName: true }
        && method.IsDefined(typeof(CompilerGeneratedAttribute)) && !Builds.IsShared(method.Module.Assembly.GetName().Name!);
}
