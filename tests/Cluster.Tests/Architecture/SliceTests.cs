using System.Reflection;
using System.Text.RegularExpressions;
using NetArchTest.Rules;

namespace Cluster.Tests.Architecture;

/// <summary>Slices and the foundation depend on other slices only along declared edges.</summary>
public sealed class SliceTests
{
    private static readonly string[] Slices =
        ["Data", "Locks", "Registers", "Transactions", "Sagas", "Learning", "Sql", "Streams", "Graphs", "Backup", "Schedules", "Hosting"];

    private static readonly string[] Foundation =
        ["Client", "Health", "Membership", "Messaging", "Scaling", "Security", "Shapes", "Storage"];

    // The namespaces shared by batch jobs, SQL, streams and training.
    private static readonly string[] DataHelpers = ["Compute", "Files", "Stores", "Tables"];

    // Locks depend on transactions because they share one wait-for graph (decision 19).
    private static readonly (string From, string To)[] DeclaredEdges =
    [
        ("Transactions", "Registers"), ("Transactions", "Locks"), ("Locks", "Transactions"), ("Locks", "Registers"), ("Sagas", "Registers"),
        ("Transactions", "Sagas"), ("Sagas", "Transactions"), // They share outbox handlers, and a transaction can start a saga.
        ("Streams", "Data"), // Streams reuse the operators of file pipelines.
        ("Streams", "Registers"), ("Streams", "Transactions"), ("Streams", "Sql"), // Stream sources and sinks.
        ("Streams", "Learning"), ("Data", "Learning"), // Predict calls published models.
        ("Learning", "Data"), // Files of predictions escape formulas with the public SpreadsheetText.
        ("Data", "Sql"), ("Learning", "Sql"), // The client runs the queries that a pipeline or a training reads.
        ("Graphs", "Learning"), ("Learning", "Graphs"), // Graph rounds run on the training driver and workers.
        ("Graphs", "Data"), ("Graphs", "Sql"), // Pregel ships functions as pipelines do, and edges may come from a query.
        ("Files", "Data"), // The options and exceptions of file readers are public types of Cluster.Data.
        ("Files", "Registers"), ("Files", "Sql"), // ProtectedPaths keeps users' work out of their folders.
        ("Files", "Stores"), ("Stores", "Files"), ("Stores", "Compute"), ("Tables", "Stores"), // Both kinds of path have the same rules.
        ("Stores", "Tables"), // Uploads and deletions stay out of the folders of tables.
        ("Tables", "Files"), ("Tables", "Data"), // Records become rows with the shapes and codecs of pipelines.
        ("Tables", "Sql"), // A column's declared type is written as in SQL.
        ("Shapes", "Data"), // Stored types are described by the codecs of pipelines.
        ("Schedules", "Registers"), ("Schedules", "Transactions"), ("Schedules", "Sagas"), ("Schedules", "Sql"),
        ("Schedules", "Streams"), // Time zones are found as for windows.
        ("Hosting", "Locks"), ("Hosting", "Registers"), ("Hosting", "Schedules"), // Each is one registration in a host.
        ("Scaling", "Compute"), // The advice counts waiting tasks.
        .. new[] { "Locks", "Registers", "Transactions", "Stores", "Tables" }.Select(slice => ("Backup", slice)),
        .. Slices.Append("Files").Select(slice => ("Security", slice)), // Access rules name the calls of every slice.
        .. new[] { "Data", "Sql", "Streams", "Learning", "Graphs" }.SelectMany(slice => DataHelpers.Select(helper => (slice, helper))),
    ];

    public static TheoryData<string> Rooms(string project) => [.. FoldersOf(project)];

    [Theory]
    [MemberData(nameof(Rooms), "Cluster")]
    public void RoomOfTheClientLibrary_SeesNoUndeclaredSlice(string room) =>
        AssertSeesNoUndeclaredSlice(typeof(ClusterClient).Assembly, "Cluster", room);

    [Theory]
    [MemberData(nameof(Rooms), "Cluster.Silo")]
    public void RoomOfTheSilo_SeesNoUndeclaredSlice(string room) =>
        // The silo's training code is in the Cluster.Learning namespace, with the estimators.
        AssertSeesNoUndeclaredSlice(
            typeof(Orleans.Hosting.ClusterSiloBuilderExtensions).Assembly, room == "Learning" ? "Cluster" : "Cluster.Silo", room);

    [Fact]
    public void Rooms_AreTheSourceFolders() => Assert.Equal(
        FoldersOf("Cluster").Union(FoldersOf("Cluster.Silo")).Order(), Slices.Concat(DataHelpers).Concat(Foundation).Order());

    [Fact]
    public void Rule_ShownAnExistingEdge_FindsIt() =>
        Assert.Contains(
            typeof(ClusterClient), Types.InAssembly(typeof(ClusterClient).Assembly).That().HaveDependencyOn("Cluster.Data").GetTypes());

    private static IEnumerable<string> FoldersOf(string project) =>
        new DirectoryInfo(Path.Combine(Repository.Root, "src", project)).GetDirectories()
            .Select(folder => folder.Name)
            .Except(["bin", "obj", "Background"]); // Background has no namespace of its own.

    private static void AssertSeesNoUndeclaredSlice(Assembly assembly, string root, string room)
    {
        var undeclared = Slices.Concat(DataHelpers)
            .Where(slice => slice != room && !DeclaredEdges.Contains((room, slice)))
            .SelectMany(slice => new[] { $"Cluster.{slice}", $"Cluster.Silo.{slice}" })
            .ToArray();

        // ResideInNamespace matches prefixes, so `Data` would also match `Database`: the exact name or a dot must follow.
        PredicateList Members() => Types.InAssembly(assembly).That().ResideInNamespaceMatching($@"^{Regex.Escape(root)}\.{room}(\.|$)");

        Assert.NotEmpty(Members().GetTypes());
        Assert.Empty(Members().And().HaveDependencyOnAny(undeclared).GetTypes().Select(type => type.FullName));
    }
}
