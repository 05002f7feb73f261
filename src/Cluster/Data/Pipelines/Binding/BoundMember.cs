using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Cluster.Shapes;
using Cluster.Sql.Protocol;

namespace Cluster.Data.Pipelines;

/// <summary>A property, field or constructor parameter that is a column of rows. <see cref="RecordBinder"/> finds them.</summary>
internal sealed class BoundMember
{
    private readonly ParameterInfo? _parameter;
    private readonly ConstructorInfo? _constructor;
    private readonly Lazy<object?>? _blank;

    /// <summary>A required column of rows that have no type.</summary>
    public BoundMember(string name, Type type) => (Name, OwnName, Type) = (name, name, type);

    /// <summary>A constructor's parameter, with the property of its name if there is one.</summary>
    public BoundMember(MemberInfo? member, ParameterInfo parameter)
        : this(member, member?.Name ?? parameter.Name ?? "", parameter.ParameterType) => _parameter = parameter;

    /// <summary>A member that is set after the constructor has run, or is computed.</summary>
    public BoundMember(MemberInfo member, MemberInfo? target, ConstructorInfo? constructor, Lazy<object?> blank)
        : this(member, member.Name, RecordShape.TypeOf(target ?? member)) => (Target, _constructor, _blank) = (target, constructor, blank);

    private BoundMember(MemberInfo? member, string name, Type type)
        : this(name, type)
    {
        Member = member;
        Name = member?.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? name;
    }

    /// <summary>The column's name, which <see cref="JsonPropertyNameAttribute"/> may give.</summary>
    public string Name { get; }

    /// <summary>The name in C#.</summary>
    public string OwnName { get; }

    public Type Type { get; }

    public MemberInfo? Member { get; }

    /// <summary>The property or field that takes the value. Null for a constructor's parameter and a computed property.</summary>
    public MemberInfo? Target { get; }

    /// <summary>Whether the name in C# differs from the column's, and is not that of another member's column.</summary>
    public bool KeepsOwnName { get; set; }

    public bool IsNullable => NullabilityState.Nullable == Member switch
    {
        PropertyInfo property => new NullabilityInfoContext().Create(property).ReadState,
        FieldInfo stored => new NullabilityInfoContext().Create(stored).ReadState,
        _ => _parameter is null ? NullabilityState.Unknown : new NullabilityInfoContext().Create(_parameter).ReadState,
    };

    /// <summary>Whether the member has a default parameter value, or gets another initial value than zero or null.</summary>
    public bool HasDefault => _parameter?.HasDefaultValue ?? (_blank is not null && (!IsInitially(MemberDefaults.ZeroOf(Type))
        || (_constructor is not null && MemberDefaults.ComputesFromArguments(_constructor, Member!))));

    /// <summary>Whether a table may lack the column. An initial empty string only silences the compiler, and is no default.</summary>
    public bool IsOptional => !IsDemanded && (IsNullable || (HasDefault && !IsInitially("")));

    /// <summary>The argument for a parameter without a column.</summary>
    public Expression DefaultArgument => _parameter is { HasDefaultValue: true, DefaultValue: { } value }
        ? Expression.Convert(Expression.Constant(value), Type)
        : Expression.Default(Type);

    private bool IsDemanded =>
        Member is not null && (Member.IsDefined(typeof(RequiredMemberAttribute)) || Member.IsDefined(typeof(JsonRequiredAttribute)));

    /// <summary>Whether two names have the same letters and digits.</summary>
    public static bool AreAlike(string name, string other) =>
        name == other || (FileColumn.Normalize(name) is { Length: > 0 } letters && letters == FileColumn.Normalize(other));

    /// <summary>The indexes of the names that are closest to a name: equal, or else equal but for case, or else alike.</summary>
    public static int[] Closest(string name, IEnumerable<string> names) =>
    [
        .. names.Index().Where(other => AreAlike(name, other.Item))
            .GroupBy(other => other.Item == name ? 0 : other.Item.Equals(name, StringComparison.OrdinalIgnoreCase) ? 1 : 2)
            .MinBy(group => group.Key)?.Select(other => other.Index) ?? [],
    ];

    /// <summary>For each column, the index of the one name that is closest to it, and closer to no other column; or else -1.</summary>
    public static int[] Match(string[] columns, string[] names)
    {
        var (columnsBy, namesBy) = (columns.ToLookup(FileColumn.Normalize), names.ToLookup(FileColumn.Normalize));
        return Array.ConvertAll(columns, column =>
        {
            var letters = FileColumn.Normalize(column);
            var (rivals, alike) = (columnsBy[letters].ToArray(), namesBy[letters].ToArray());
            return Closest(column, alike) is [var name] && Closest(alike[name], rivals) is [var best] && rivals[best] == column
                ? Array.IndexOf(names, alike[name])
                : -1;
        });
    }

    /// <summary>The name to look for among some columns. The name in C# serves for a table that lacks the attribute's.</summary>
    public string NameIn(IEnumerable<string> columns) =>
        KeepsOwnName && Closest(Name, columns) is [] && Closest(OwnName, columns) is not [] ? OwnName : Name;

    public bool IsIgnored(JsonIgnoreCondition direction) =>
        Member?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition is { } condition
        && (condition == JsonIgnoreCondition.Always || condition == direction);

    public Expression Reading(Expression item) => Expression.MakeMemberAccess(item, Member!);

    public object? GetValue(object item) => Member is PropertyInfo property
        ? property.GetValue(item, BindingFlags.DoNotWrapExceptions, null, null, null)
        : ((FieldInfo)Member!).GetValue(item);

    public void SetValue(object item, object? value)
    {
        if (Target is PropertyInfo property)
            property.SetValue(item, value, BindingFlags.DoNotWrapExceptions, null, null, null);
        else
            ((FieldInfo)Target!).SetValue(item, value);
    }

    public Expression Assigning(ParameterExpression item, Expression value)
    {
        if (Target is not FieldInfo { IsInitOnly: true })
            return Expression.Assign(Expression.MakeMemberAccess(item, Target!), value);

        // Expression trees cannot assign read-only fields. Reflection needs a struct in a box.
        var box = Expression.Variable(typeof(object));
        return Expression.Block(
            [box],
            Expression.Assign(box, Expression.Convert(item, box.Type)),
            Expression.Call(Expression.Constant(this), nameof(SetValue), null, box, Expression.Convert(value, box.Type)),
            Expression.Assign(item, Expression.Convert(box, item.Type)));
    }

    /// <summary>False, too, if the initial value cannot be known.</summary>
    private bool IsInitially(object? value) =>
        _blank?.Value is { } blank && Member is not PropertyInfo { CanRead: false } && Equals(GetValue(blank), value);
}
