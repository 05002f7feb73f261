using System.Text.RegularExpressions;
using NetArchTest.Rules;

namespace Cluster.Tests.Architecture;

/// <summary>The client is one assembly, so the compiler cannot keep its slices apart, as it does for the projects of the silo.</summary>
public sealed class SliceTests
{
    private static readonly string[] Slices =
    [
        "Data", "Files", "Locks", "Registers", "Transactions", "Sagas", "Learning", "Sql", "Streams", "Graphs", "Backup", "Schedules",
        "Hosting",
    ];

    private static readonly string[] Foundation = ["Client", "Membership", "Messaging", "Security", "Shapes", "Storage"];

    private static readonly (string From, string To)[] DeclaredEdges =
    [
        ("Transactions", "Locks"), ("Locks", "Transactions"), // They share one wait-for graph (decision 19).
        ("Transactions", "Registers"), ("Locks", "Registers"), ("Sagas", "Registers"),
        ("Registers", "Transactions"), // A register's own methods join the caller's transaction (decision 124).
        ("Transactions", "Sagas"), ("Sagas", "Transactions"), // They share outbox handlers, and a transaction can start a saga.
        ("Streams", "Data"), // Streams reuse the operators of file pipelines.
        ("Streams", "Registers"), ("Streams", "Transactions"), ("Streams", "Sql"), // Stream sources and sinks.
        ("Streams", "Learning"), ("Data", "Learning"), // Predict calls published models.
        ("Learning", "Data"), ("Files", "Data"), // They use the options and exceptions of file readers.
        ("Data", "Sql"), ("Learning", "Sql"), // The client runs the queries that a pipeline or a training reads.
        ("Sql", "Data"), // The rows of a query become objects by the binder of pipelines.
        ("Graphs", "Learning"), ("Learning", "Graphs"), // Graph rounds run on the training driver and workers.
        ("Graphs", "Data"), ("Graphs", "Sql"), // Pregel ships functions as pipelines do, and edges may come from a query.
        ("Shapes", "Data"), // Stored types are described by the codecs of pipelines.
        ("Schedules", "Registers"), ("Schedules", "Transactions"), ("Schedules", "Sagas"), ("Schedules", "Sql"),
        ("Hosting", "Locks"), ("Hosting", "Registers"), ("Hosting", "Schedules"), // Each is one registration in a host.
        .. Slices.Select(slice => ("Security", slice)), // Access rules name the calls of every slice.
        .. new[] { "Data", "Sql", "Streams", "Learning", "Graphs" }.Select(slice => (slice, "Files")),
    ];

    private static Types Client => Types.InAssembly(typeof(ClusterClient).Assembly);

    public static TheoryData<string> Folders() => [.. Slices, .. Foundation];

    [Theory]
    [MemberData(nameof(Folders))]
    public void FolderOfTheClient_SeesNoUndeclaredSlice(string folder)
    {
        var undeclared = Slices.Where(slice => slice != folder && !DeclaredEdges.Contains((folder, slice)));

        // ResideInNamespace matches prefixes, so `Data` would also match `Database`: the exact name or a dot must follow.
        PredicateList Members() => Client.That().ResideInNamespaceMatching($@"^Cluster\.{Regex.Escape(folder)}(\.|$)");

        Assert.NotEmpty(Members().GetTypes());
        Assert.Empty(Members().And().HaveDependencyOnAny([.. undeclared.Select(slice => $"Cluster.{slice}")])
            .GetTypes().Select(type => type.FullName));
    }

    [Fact]
    public void Folders_AreThoseOfTheSource() => Assert.Equal(
        new DirectoryInfo(Path.Combine(Repository.Root, "src", "Cluster")).GetDirectories().Select(folder => folder.Name)
            .Except(["bin", "obj"]).Order(),
        Slices.Concat(Foundation).Order());

    [Fact]
    public void Rule_ShownAnExistingEdge_FindsIt() =>
        Assert.Contains(typeof(ClusterClient), Client.That().HaveDependencyOn("Cluster.Data").GetTypes());
}
