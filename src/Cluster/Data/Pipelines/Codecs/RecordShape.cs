using System.Linq.Expressions;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Cluster.Data.Pipelines;

/// <summary>
/// Describes how to construct a record, struct, tuple, anonymous type or plain class from its members. All of a type's state must be
/// readable and restorable, so a service with private fields is rejected rather than partly copied.
/// </summary>
internal sealed class RecordShape
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
    private readonly Dictionary<MemberInfo, FieldInfo> _fields = [];
    private readonly Type _type;
    private readonly ConstructorInfo? _constructor;
    private readonly List<MemberInfo> _arguments;
    private readonly List<MemberInfo> _rest;

    private RecordShape(Type type)
    {
        _type = type;
        var members = MembersOf(type);
        _constructor = ConstructorOf(type, members, out _arguments);
        _rest = members.Except(_arguments).ToList();
        if (_rest.Find(member => member is PropertyInfo { CanWrite: false } or FieldInfo { IsInitOnly: true }) is { } unset)
            throw new CannotTravelException(type, $"its property {unset.Name} cannot be set again. Make the type a record.");
    }

    /// <summary>The properties and public fields: those that the constructor takes, in its order, and the others.</summary>
    public IReadOnlyList<MemberInfo> Members => [.. _arguments, .. _rest];

    /// <exception cref="CannotTravelException">The type holds more than its properties.</exception>
    public static RecordShape Of(Type type) => new(type);

    /// <summary>
    /// Builds a lambda that constructs a value from <paramref name="source"/>, using <paramref name="read"/> for each member in order.
    /// </summary>
    private LambdaExpression Making(ParameterExpression source, Func<MemberInfo, int, Expression> read)
    {
        var made = _constructor is null ? Expression.New(_type) : Expression.New(_constructor, _arguments.Select(read));
        return Expression.Lambda(
            typeof(Func<,>).MakeGenericType(source.Type, _type),
            _rest.Count == 0
                ? made
                : Expression.MemberInit(made, _rest.Select((member, i) => Expression.Bind(member, read(member, _arguments.Count + i)))),
            source);
    }

    /// <summary>
    /// Like <see cref="Making"/>, but for a value that was constructed before. It sets the fields directly, because a constructor or a
    /// setter may convert its argument.
    /// </summary>
    public LambdaExpression Restoring(ParameterExpression source, Func<MemberInfo, int, Expression> read)
    {
        if (PlanWriter.IsPlatform(_type.Assembly))
            return Making(source, read);

        // Expression trees cannot assign read-only fields.
        var restore = new DynamicMethod(_type.Name, _type, [_type, .. Members.Select(TypeOf)], restrictedSkipVisibility: true);
        var code = restore.GetILGenerator();
        foreach (var (index, member) in Members.Index())
        {
            code.Emit(_type.IsValueType ? OpCodes.Ldarga : OpCodes.Ldarg, (short)0);
            code.Emit(OpCodes.Ldarg, (short)(index + 1));
            code.Emit(OpCodes.Stfld, _fields[member]);
        }

        code.Emit(OpCodes.Ldarg_0);
        code.Emit(OpCodes.Ret);
        Expression blank = _type.IsValueType ? Expression.Default(_type) : Expression.Convert(
            Expression.Call(typeof(RuntimeHelpers), nameof(RuntimeHelpers.GetUninitializedObject), null, Expression.Constant(_type)),
            _type);
        return Expression.Lambda(
            typeof(Func<,>).MakeGenericType(source.Type, _type), Expression.Call(restore, Members.Select(read).Prepend(blank)), source);
    }

    /// <summary>Reads a member as <see cref="Restoring"/> sets it.</summary>
    public Expression StateOf(Expression value, MemberInfo member) =>
        Expression.MakeMemberAccess(value, PlanWriter.IsPlatform(_type.Assembly) ? member : _fields[member]);

    /// <summary>A type's fields, each with the public field or automatic property that it is, or with null.</summary>
    public static IEnumerable<(FieldInfo Field, MemberInfo? Member)> FieldsOf(Type type)
    {
        for (var at = type; at is not null; at = at.BaseType)
        {
            foreach (var field in at.GetFields(Instance | BindingFlags.DeclaredOnly))
                yield return (field, field.IsPublic ? field : PropertyOf(at, field));
        }
    }

    /// <summary>The properties and public fields that hold all of an object's state.</summary>
    private List<MemberInfo> MembersOf(Type type)
    {
        if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(KeyValuePair<,>))
            return [type.GetProperty("Key")!, type.GetProperty("Value")!];

        var members = new List<MemberInfo>();
        foreach (var (field, member) in FieldsOf(type))
        {
            members.Add(member ?? throw new CannotTravelException(
                type,
                $"only values can be sent: primitives, text, dates, Guid, enums, records, and arrays, lists, sets and dictionaries of "
                    + $"these. It has a field {field.Name} of its own."));
            _fields[member] = field;
        }

        return members;
    }

    /// <summary>
    /// The property that the compiler made a field for: <c>&lt;Name&gt;k__BackingField</c>, in anonymous types <c>&lt;Name&gt;i__Field</c>.
    /// </summary>
    private static PropertyInfo? PropertyOf(Type type, FieldInfo field)
    {
        var end = field.Name.IndexOf('>', StringComparison.Ordinal);
        return field.Name.StartsWith('<') && end > 1 ? type.GetProperty(field.Name[1..end], Instance | BindingFlags.DeclaredOnly) : null;
    }

    /// <summary>The constructor that sets the most of the members, each by a parameter of its name and type.</summary>
    private static ConstructorInfo? ConstructorOf(Type type, List<MemberInfo> members, out List<MemberInfo> arguments)
    {
        foreach (var constructor in type.GetConstructors(Instance).OrderByDescending(constructor => constructor.GetParameters().Length))
        {
            var matches = constructor.GetParameters()
                .Select(parameter => members.Find(member =>
                    TypeOf(member) == parameter.ParameterType
                        && string.Equals(member.Name, parameter.Name, StringComparison.OrdinalIgnoreCase)))
                .ToList();
            if (matches.TrueForAll(match => match is not null))
            {
                arguments = matches.ConvertAll(match => match!);
                return constructor;
            }

            if (type.IsGenericType && typeof(ITuple).IsAssignableFrom(type) && matches.Count == members.Count)
            {
                // The parameter names of tuple constructors vary, but their order matches the members.
                arguments = members;
                return constructor;
            }
        }

        arguments = [];
        return type.IsValueType
            ? null
            : throw new CannotTravelException(type, "it has no constructor whose parameters are its properties. Make it a record.");
    }

    public static Type TypeOf(MemberInfo member) => member is PropertyInfo property ? property.PropertyType : ((FieldInfo)member).FieldType;
}
