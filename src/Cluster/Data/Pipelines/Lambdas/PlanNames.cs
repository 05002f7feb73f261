namespace Cluster.Data.Pipelines;

/// <summary>The allowlist of operators and platform types that a plan can reference by name.</summary>
/// <param name="Operators">The operators by their names.</param>
/// <param name="Types">The types by their names.</param>
internal sealed record PlanNames(IReadOnlyDictionary<string, Type> Operators, IReadOnlyDictionary<string, Type> Types)
{
    /// <summary>
    /// Compatibility(0.2.0): Follows the name of an operator that <see cref="Node.IsExtended"/>, so that older silos fail to find it.
    /// </summary>
    public const string Extended = " of version 0.3";

    /// <summary>Compatibility(0.4.0): Follows the name of a plan's root if older silos would run the plan wrongly.</summary>
    public const string OfVersion5 = " of version 0.5";

    private static readonly Dictionary<string, Type> OperatorsOfDatasets = new(StringComparer.Ordinal)
    {
        ["text"] = typeof(TextNode),
        ["json"] = typeof(JsonNode<>),
        ["parquet"] = typeof(ParquetNode<>),
        ["csv"] = typeof(CsvNode<>),
        ["table"] = typeof(TableNode<>),
        [TableTarget.Operator] = typeof(TableWriteNode<>),
        ["select"] = typeof(SelectNode<,>),
        ["selectMany"] = typeof(SelectManyNode<,>),
        ["selectUtf8"] = typeof(SelectUtf8Node),
        ["where"] = typeof(WhereNode<>),
        ["concat"] = typeof(ConcatNode<>),
        ["take"] = typeof(CarryNode<>),
        ["count"] = typeof(CountNode<>),
        ["countByKey"] = typeof(CountByKeyNode<>),
        ["distinct"] = typeof(DistinctNode<>),
        ["group"] = typeof(GroupNode<,,>),
        ["order"] = typeof(OrderNode<,>),
        ["countOrder"] = typeof(CountOrderNode<>),
        ["join"] = typeof(JoinNode<,,,>),
        ["leftJoin"] = typeof(LeftJoinNode<,,,>),
        ["distinctBy"] = typeof(DistinctByNode<,>),
        ["predictItems"] = typeof(PredictItemsNode<,>),
    };

    private static readonly Dictionary<string, Type> TypesOfDatasets = new[]
    {
        typeof(bool),
        typeof(byte),
        typeof(sbyte),
        typeof(short),
        typeof(ushort),
        typeof(char),
        typeof(int),
        typeof(uint),
        typeof(long),
        typeof(ulong),
        typeof(float),
        typeof(double),
        typeof(decimal),
        typeof(string),
        typeof(DateTime),
        typeof(DateTimeOffset),
        typeof(DateOnly),
        typeof(TimeOnly),
        typeof(TimeSpan),
        typeof(Guid),
        typeof(DayOfWeek),
        typeof(Nullable<>),
        typeof(KeyValuePair<,>),
        typeof(List<>),
        typeof(HashSet<>),
        typeof(Dictionary<,>),
        typeof(IEnumerable<>),
        typeof(IReadOnlyCollection<>),
        typeof(IReadOnlyList<>),
        typeof(ICollection<>),
        typeof(IList<>),
        typeof(ISet<>),
        typeof(IReadOnlySet<>),
        typeof(IDictionary<,>),
        typeof(IReadOnlyDictionary<,>),
        typeof(ValueTuple<>),
        typeof(ValueTuple<,>),
        typeof(ValueTuple<,,>),
        typeof(ValueTuple<,,,>),
        typeof(ValueTuple<,,,,>),
        typeof(ValueTuple<,,,,,>),
        typeof(ValueTuple<,,,,,,>),
        typeof(ValueTuple<,,,,,,,>),
        typeof(Tuple<>),
        typeof(Tuple<,>),
        typeof(Tuple<,,>),
        typeof(Tuple<,,,>),
        typeof(Tuple<,,,,>),
        typeof(Tuple<,,,,,>),
        typeof(Tuple<,,,,,,>),
        typeof(Func<,>),
        typeof(Func<,,>),
        typeof(Group<,>),
        typeof(Utf8Selector),
        typeof(PredictedItem<>),
    }.ToDictionary(type => type.FullName!, StringComparer.Ordinal);

    /// <summary>The names allowed in dataset pipelines.</summary>
    public static PlanNames Datasets { get; } = new(OperatorsOfDatasets, TypesOfDatasets);
}
