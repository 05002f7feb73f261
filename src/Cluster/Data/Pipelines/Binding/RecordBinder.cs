using System.Collections.Concurrent;
using System.Linq.Expressions;
using System.Reflection;
using System.Text.Json.Serialization;

namespace Cluster.Data.Pipelines;

/// <summary>
/// Maps a type's members to the columns of rows, for every reader and writer. Unlike <see cref="RecordShape"/>, which copies all of an
/// object's state, it follows attributes and leaves private state to the type.
/// </summary>
internal sealed class RecordBinder
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
    private readonly ConstructorInfo? _constructor;
    private readonly BoundMember[] _arguments;
    private readonly ConcurrentDictionary<string, Delegate> _compiled = [];

    private RecordBinder(Type type)
    {
        Type = type;
        var (stored, hasOtherState) = StoredIn(type);
        var others = type.GetProperties(BindingFlags.Instance | BindingFlags.Public)
            .Where(property => property.GetIndexParameters() is [] && !stored.Exists(one => one.Member.Name == property.Name))
            .DistinctBy(property => property.Name)
            .Select(property => (Member: (MemberInfo)property, Target: TargetOf(property)))
            .ToList();
        var all = stored.Concat(others).ToList();
        _constructor = ConstructorOf(type, hasOtherState ? null : stored.ConvertAll(one => one.Member), all.ConvertAll(one => one.Member));
        var blank = new Lazy<object?>(CreateBlank);
        _arguments = Array.ConvertAll(_constructor?.GetParameters() ?? [], parameter =>
            new BoundMember(Named(all.Select(one => one.Member), parameter), parameter));
        var rest = stored.Where(one => IsVisible(one.Member))
            .Concat(others.Where(one => !PlanWriter.IsPlatform(one.Member.Module.Assembly)))
            .Where(one => !Array.Exists(_arguments, argument => argument.Member == one.Member))
            .Select(one => new BoundMember(one.Member, one.Target, _constructor, blank))
            .ToLookup(member => member.Target is null);
        var columns = _arguments.Concat(rest[false]).ToList();
        Members = columns.FindAll(member => !member.IsIgnored(JsonIgnoreCondition.WhenReading));
        Stored = columns.FindAll(IsWritten);
        Computed = [.. rest[true].Where(member => IsWritten(member) && IsVisible(member.Member!))];
        foreach (var member in columns.Concat(Computed).Where(member => member.Name != member.OwnName))
            member.KeepsOwnName = !columns.Exists(other => other != member && BoundMember.AreAlike(other.Name, member.OwnName));

        static bool IsWritten(BoundMember member) =>
            member.Member is FieldInfo or PropertyInfo { CanRead: true } && !member.IsIgnored(JsonIgnoreCondition.WhenWriting);
    }

    public Type Type { get; }

    /// <summary>The members that readers fill: those that the constructor takes, in its order, and then the others.</summary>
    public IReadOnlyList<BoundMember> Members { get; }

    /// <summary>The members that hold state, which writers must write.</summary>
    public IReadOnlyList<BoundMember> Stored { get; }

    /// <summary>The other public properties. Writers write them unless an existing table or file lacks their columns.</summary>
    public IReadOnlyList<BoundMember> Computed { get; }

    public static RecordBinder Of(Type type) => new(type);

    /// <summary>Builds a lambda that constructs a value from <paramref name="source"/>.</summary>
    /// <param name="source">The lambda's parameter.</param>
    /// <param name="read">Reads one of <see cref="Members"/>, given with its index. Null leaves the member its default.</param>
    /// <exception cref="CannotTravelException">The type cannot be constructed.</exception>
    public LambdaExpression Making(ParameterExpression source, Func<BoundMember, int, Expression?> read)
    {
        if (Type.IsAbstract || (_constructor is null && !Type.IsValueType))
            throw new CannotTravelException(Type, "it has no constructor that rows can be given to. Make it a record.");

        var values = Members.Index().ToDictionary(member => member.Item, member => read(member.Item, member.Index));
        var made = Expression.Variable(Type);
        var created = _constructor is null
            ? Expression.New(Type)
            : Expression.New(_constructor, _arguments.Select(member => values.GetValueOrDefault(member) ?? member.DefaultArgument));
        var assignments = Members.Except(_arguments).Where(member => values[member] is not null)
            .Select(member => member.Assigning(made, values[member]!));
        return Expression.Lambda(
            typeof(Func<,>).MakeGenericType(source.Type, Type),
            Expression.Block([made], [Expression.Assign(made, created), .. assignments, made]),
            source);
    }

    /// <summary>Compiles a function that constructs a value from those of the members that have a column, by their indexes.</summary>
    public Func<object?[], T> Compile<T>(Func<int, bool>? hasColumn = null)
    {
        var values = Expression.Parameter(typeof(object?[]));
        var making = Making(values, (member, index) => hasColumn?.Invoke(index) == false
            ? null
            : Expression.Convert(Expression.ArrayIndex(values, Expression.Constant(index)), member.Type));
        return Expression.Lambda<Func<object?[], T>>(Expression.Convert(making.Body, typeof(T)), values).Compile();
    }

    /// <summary>Compiles a reader's function once for all tables in which the same members have a column.</summary>
    public TMaker Compiled<TMaker>(bool[] hasColumn, Func<bool[], TMaker> compile)
        where TMaker : Delegate => (TMaker)_compiled.GetOrAdd(string.Concat(hasColumn), _ => compile(hasColumn));

    /// <summary>The public fields and automatic properties, each with what sets it, and whether the type has other fields.</summary>
    private static (List<(MemberInfo Member, MemberInfo? Target)>, bool) StoredIn(Type type)
    {
        var fields = RecordShape.FieldsOf(type).ToList();
        var stored = fields.Where(one => one.Member is not null).DistinctBy(one => one.Member!.Name)
            .Select(one => (one.Member!, (MemberInfo?)(one.Member is PropertyInfo { CanWrite: true } ? one.Member : one.Field)));
        return ([.. stored], fields.Exists(one => one.Member is null));
    }

    /// <summary>The setter of a property that has code, or the list behind one such as <c>Items => _items</c>.</summary>
    private static MemberInfo? TargetOf(PropertyInfo property)
    {
        // Only the declaring type shows a private setter.
        var declared = Array.Find(property.DeclaringType!.GetProperties(Instance), property.HasSameMetadataDefinitionAs);
        if (declared is { CanWrite: true })
            return declared;

        var field = Array.Find(
            property.DeclaringType!.GetFields(Instance), one => one.Name.Equals($"_{property.Name}", StringComparison.OrdinalIgnoreCase));
        var isList = field?.FieldType is { IsGenericType: true } list && list.GetGenericTypeDefinition() == typeof(List<>);
        return isList && property.PropertyType.IsAssignableFrom(field!.FieldType) ? field : null;
    }

    private static bool IsVisible(MemberInfo member) =>
        member is not PropertyInfo { GetMethod: { IsPrivate: true } or { IsFamily: true } }
        || member.IsDefined(typeof(JsonIncludeAttribute));

    private static MemberInfo? Named(IEnumerable<MemberInfo> members, ParameterInfo parameter) =>
        members.Where(member => member.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase))
            .OrderBy(member => member.Name != parameter.Name).FirstOrDefault();

    /// <summary>The longest constructor whose parameters are all stored members, or else public properties, or else any.</summary>
    private static ConstructorInfo? ConstructorOf(Type type, List<MemberInfo>? wholeState, List<MemberInfo> all)
    {
        var constructors = type.GetConstructors(Instance).OrderByDescending(constructor => constructor.GetParameters().Length).ToList();
        var exact = wholeState is null ? null : constructors.Find(constructor => constructor.GetParameters().All(parameter =>
            Named(wholeState, parameter) is { } member && RecordShape.TypeOf(member) == parameter.ParameterType));
        if (exact is not null || (wholeState is not null && type.IsValueType))
            return exact;

        var usable = constructors.FindAll(constructor => constructor.IsPublic || constructor.GetParameters() is []);
        return usable.Find(constructor => constructor.GetParameters().All(parameter => Named(all, parameter) is not null))
            ?? usable.FirstOrDefault();
    }

    /// <summary>An object with only its initial values; null if they cannot be known.</summary>
    private object? CreateBlank()
    {
        try
        {
            return Type.IsAbstract ? null
                : _constructor?.Invoke(new object?[_arguments.Length]) ?? (Type.IsValueType ? Activator.CreateInstance(Type) : null);
        }
        catch (TargetInvocationException)
        {
            // The constructor checks its arguments.
            return null;
        }
    }
}
