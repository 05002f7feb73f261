using Cluster.Registers.Protocol;
using Cluster.Silo.Migrations;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;

namespace Cluster.Tests.Migrations;

/// <summary>The maps are as their releases wrote them, except that all shards are like the first.</summary>
public sealed class RegisterMapMigrationTests
{
    private const string ShardOf010 = """
        {"Epoch":4,"Members":[{"Name":"silo-3","Incarnation":13627798185598392457}],"IsActive":false,"SourceEpoch":3,
        "Sources":[{"Name":"silo-2","Incarnation":9968667321994792846},{"Name":"silo-3",
        "Incarnation":13627798185598392457},{"Name":"silo-1","Incarnation":1778043207750682321}],"Origin":0,"Quorum":1}
        """;

    private const string ShardOf050 = """
        {"Epoch":1799151435946,"Members":[{"Name":"silo-1","Incarnation":14159212304227612236}],"IsActive":false,
        "SourceEpoch":1799151435945,"Sources":[{"Name":"silo-1","Incarnation":14159212304227612236}],"Origin":0,"Quorum":1}
        """;

    private static readonly string Of010 = Map(22, ShardOf010, "");

    private static readonly string Disputed =
        Map(3, ShardOf050, "\"$map\":\"1799151435945/6b48abf2d7154af3aa2c77eaa3889c41\",\"$rivals\":\"silo-2,silo-3\"");

    [Fact]
    public void Map_WithIdentityAndRivalsAmongItsZones_HasThemAsProperties()
    {
        var map = RegisterMap.Parse(Disputed);

        Assert.Equal(new MapIdentity(1799151435945, Guid.Parse("6b48abf2d7154af3aa2c77eaa3889c41")), map.Identity);
        Assert.Equal(["silo-2", "silo-3"], map.Rivals);
        Assert.Empty(map.Zones);
        Assert.Equal((3, 14159212304227612236), (map.Revision, map.Shards[0].Members[0].Incarnation));
        Assert.False(RegisterMap.Parse(map.Settle().ToString()).IsDisputed);
    }

    [Fact]
    public void Map_WithoutAnIdentity_GetsTheSameOnEachSilo_KeepsIt_AndSharesItWithNoOtherCluster()
    {
        var map = RegisterMap.Parse(Of010);

        Assert.Equal(map.Identity, RegisterMap.Parse(Of010).Identity);
        Assert.Equal(map.Identity, RegisterMap.Parse(map.Settle().ToString()).Identity);
        Assert.NotEqual(map.Identity, RegisterMap.Parse(Of010.Replace("136277", "136278", StringComparison.Ordinal)).Identity);
        Assert.True(map.IsFor(isVacant: false, kept: null, [1, 4]));
        Assert.False(RegisterMap.Parse(Disputed).IsFor(isVacant: false, kept: null, [1, 4]));
    }

    [Fact]
    public void Map_ThatIsConverted_StaysAsItIs() => Assert.All(
        [RegisterMapMigration.Apply(Of010), RegisterMapMigration.Apply(Disputed), RegisterMap.Parse(Disputed).ToString()],
        converted => Assert.Same(converted, RegisterMapMigration.Apply(converted)));

    [Fact]
    public void Copy_BesideALog_CountsOnlyIfItWasStoredWithAnIdentity()
    {
        using var folder = new TemporaryFolder();

        Assert.Equal(RegisterMap.Parse(Disputed).Identity, Read(Disputed)?.Identity);
        Assert.Equal(RegisterMap.Parse(Of010).Identity, Read(RegisterMap.Parse(Of010).ToString())?.Identity);
        Assert.Null(Read(Of010));
        Assert.Throws<ClusterException>(() => Read(Of010[..100]));
        Assert.Throws<ClusterException>(() => Read(Disputed.Replace('/', '-')));

        RegisterMap? Read(string json)
        {
            File.WriteAllText(folder.File("map.json"), json);
            return new RegisterMapFile(folder.File("")).Latest;
        }
    }

    private static string Map(int revision, string shard, string zones) =>
        $$"""{"Revision":{{revision}},"Shards":[{{string.Join(',', Enumerable.Repeat(shard, RegisterShards.Count))}}],"Zones":{"""
        + zones + "}}";
}
