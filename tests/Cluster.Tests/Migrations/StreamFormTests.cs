using System.Text.Json;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Jobs;
using Cluster.Silo.Migrations;
using Cluster.Silo.Storage;
using Cluster.Silo.Streams.Inputs.Files;
using Cluster.Silo.Streams.Inputs.Postgres;

namespace Cluster.Tests.Migrations;

/// <summary>The forms in which 0.5.0 stored the positions and plans of streams and jobs.</summary>
public sealed class StreamFormTests
{
    private const string Bits = " \t \t\t    \t  \t\t \t \t   \t \t \t\t\t\t\t\t      \t\t\t \t\t\t\t \t\t\t    \t\t\t  \t\t\t\t \t"
        + "  \t  \t\t \t  \t\t\t  \t \t\t \t\t \t\t    \t\t                      \t \t\t \t \t  ";

    private const string Log = """
        {"Path":"/tmp/stored-work/logs/a.log","Key":{"Inode":12698624,"Born":1799151842728406687},"At":8,"Taken":0,"Seen":8,
        "Start":7954065206909648925,"End":7954065206909648925,"IsCut":false,"Lines":2
        """;

    private static readonly DateTimeOffset Now = new(777, TimeSpan.Zero);

    [Theory]
    [InlineData("3" + Bits, 3, 0, true)]
    [InlineData("-3+2" + Bits, -3, 2, true)]
    [InlineData("3", 3, 0, false)]
    [InlineData("-9223372036854775808", long.MinValue, 0, false)]
    public void RowPosition_AsANumberAndWhiteSpace_KeepsItsKeyAndMark(string stored, long key, int taken, bool hasMark)
    {
        var expected = new RowPosition(key, taken, hasMark ? new TableMark(1481459070, 125536061, 647804611, 724) : null);

        Assert.Equal(expected, RowPosition.Parse(stored));
        Assert.Equal(expected, RowPosition.Parse(expected.Write()));
    }

    [Fact]
    public void RowPosition_WithTheHighestBitsSet_KeepsThem() =>
        Assert.Equal(new TableMark(-1, -1, -1, uint.MaxValue), RowPosition.Parse("1" + new string('\t', 128)).Mark);

    [Theory]
    [InlineData("[ ]", 0, 0)]
    [InlineData("[]", 0, 777)]
    [InlineData("[" + Log + ",\"TakenOver\":0}]", 1, 0)]
    [InlineData("[" + Log + ",\"TakenOver\":55}]", 1, 55)]
    [InlineData("[" + Log + "}]", 1, 777)]
    public void FilePosition_AsAnArray_KeepsItsFiles_AndWhatMayHaveBeenRead(string stored, int files, long untrackedUntil)
    {
        var log = new FileProgress("/tmp/stored-work/logs/a.log", new(12698624, 1799151842728406687))
        {
            At = 8,
            Seen = 8,
            Start = 7954065206909648925,
            End = 7954065206909648925,
            Lines = 2,
        };

        var position = FilesPosition.Parse(FilePositionMigration.Apply(stored, Now));

        Assert.Equal(Enumerable.Repeat(log, files), position.Files);
        Assert.Equal(untrackedUntil, position.UntrackedUntil);
    }

    [Fact]
    public void Pipeline_WithTheOldNamesInAUsersString_KeepsThatString()
    {
        const string Text = """{"Operator":"group of version 0.3"} {"Operator":"timedRowQuery"}""";
        var plan = new PipelinePlan([], new("group of version 0.3", [], [], Text, []));

        var root = PipelinePlan.Read(PipelineMigration.Apply(plan.Write())).Root;

        Assert.Equal(("group", Text), (root.Operator, root.Settings));
    }

    [Fact]
    public void Job_WithItsOwnSettingOfTheOldName_DoesNotBecomeAPipeline()
    {
        var plan = new PipelinePlan([], new("text", [], [], null, []));
        var settings = new Dictionary<string, string> { ["cluster.pipeline"] = plan.Write() };
        var spec = JobSpecs.Of(new MapReduceOptions { Paths = ["/in"], Mapper = "Pipeline", Reducer = "Pipeline", Settings = settings });
        var job = new JobRecord { Spec = spec, State = JobState.Planning, Epoch = 1, SubmittedAt = Now };

        Assert.True(JobRecord.Read(new StoredDocument { Json = JsonSerializer.Serialize(job) })!.Spec.SameAs(spec));
    }
}
