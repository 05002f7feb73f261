using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Silo.Files.Records;

namespace Cluster.Tests.Data;

/// <summary>The rules by which files, pushed events and Kafka messages become records.</summary>
public sealed class JsonRecordTests
{
    [Theory]
    [InlineData("""{"userId":7}""")]
    [InlineData("""{"user_id":7,"other":{"user_id":1}}""")]
    [InlineData("""{"User ID":"7"}""")]
    [InlineData("""{"user\u005fid":7}""")]
    [InlineData("""{" UserId ":7}""")]
    [InlineData("""{"UserId":7,"userid":1,"user_id":2}""")]
    [InlineData("""{"user_id":1,"user-id":2,"userid":3,"UserId":7}""")]
    [InlineData("""{"user_id":7,"margin %":12}""")]
    public void Field_WithTheClosestName_IsTaken(string json) => Assert.Equal(new User(7, null), Parse<User>(json));

    [Fact]
    public void Fields_OfNestedRecords_AreMatched_ButNotTheKeysOfDictionaries()
    {
        var team = Parse<Team>("""{"team_lead":{"user_id":1},"all_members":[{"user_id":2},null],"by_role":{"team_lead":{"user_id":3}}}""");

        Assert.Equal(1, team.TeamLead.UserId);
        Assert.Equal([new User(2, null), null], team.AllMembers);
        Assert.Equal(3, team.ByRole["team_lead"].UserId);
    }

    [Fact]
    public void Property_WithoutAField_IsAnError_UnlessNullableOrWithADefault()
    {
        Assert.Equal(new Defaults(1, null), Parse<Defaults>("""{"id":1}"""));
        Assert.Equal(3, Parse<Mutable>("""{"at":"2024-01-01"}""").Retries);
        Assert.Contains("no field for Id", Refusal<Defaults>("{}"));
        Assert.Contains("no field for At", Refusal<Mutable>("{}"));
        Assert.Contains("no field for Count", Refusal<Initialized>("""{"id":1}"""));
        Assert.Equal(new Place(new Point(1), new Place(null, null)), Parse<Place>("""{"at":{"x":1},"within":{}}"""));
        Assert.Contains("no field for X", Refusal<Place>("""{"at":{}}"""));
        Assert.Contains("no field for X", Refusal<Point>("{}"));
        Assert.Contains("no field for Id", Refusal<Immutable>("{}"));
        Assert.Contains("no field for UserId", Refusal<User[]>("""[{"userId":1},{}]"""));
    }

    [Theory]
    [InlineData("""{"user_id":1,"user-id":2}""")]
    [InlineData("""{"userid":1,"USERID":2}""")]
    [InlineData("""{"UserId":1,"UserId":2}""")]
    public void Fields_ThatMatchEquallyWell_AreAnError_UnlessAcceptedEarlier(string json)
    {
        Assert.Contains("may both be meant by UserId", Refusal<User>(json));
        Assert.Equal(2, Parse<User>(json, JsonOrigin.Accepted).UserId);
    }

    [Fact]
    public void Values_ThatDiffer_AreReadAlike_WhateverCameBefore()
    {
        string[] others =
            ["""{"userId":1,"a":[{}],"A":2}""", """{"userId":1,"b":1}""", """{"userId":1,"margin":null}""", """{"userId":1,"":1}"""];
        for (var count = 0; count <= 2 * others.Length; count++)
        {
            var record = new JsonRecord(typeof(User), JsonOrigin.Input);
            foreach (var other in others.Concat(others).Take(count))
                Assert.Equal(new User(1, null), record.Parse(Encoding.UTF8.GetBytes(other)));

            Assert.Throws<JsonException>(() => record.Parse("""{"b":1}"""u8));
            Assert.Throws<JsonException>(() => record.Parse("""{"userId":1,"margin":1,"MARGIN":2}"""u8));
            Assert.Equal(new User(2, 3), record.Parse("""{"userId":2,"b":1,"_margin":3}"""u8));
        }
    }

    [Fact]
    public void Date_InAnotherForm_IsReadUnlessAmbiguous()
    {
        Assert.Equal("08:00Z", $"{Parse<DateTime>("\"2024-06-01 10:00:00+02\""):HH:mmK}");
        Assert.Contains("'01/02/2024' is not a date, or is ambiguous.", Refusal<DateTimeOffset>("\"01/02/2024\""));
    }

    [Fact]
    public void Event_ThatWasAcceptedEarlier_NeedsNoField() => Assert.Equal(new User(0, null), Parse<User>("{}", JsonOrigin.Accepted));

    [Fact]
    public void Attributes_OfTheSerializer_StillHold()
    {
        var read = Parse<Annotated>("""{"n":1,"user_id":2}""");

        Assert.Equal(1, read.Number);
        Assert.Null(read.UserId);
        Assert.Equal(["user_id"], read.Rest!.Keys);
    }

    [Fact]
    public void Times_AsKeys_DoNotDependOnTheSilosZone()
    {
        Assert.Equal("08:00Z", $"{Parse<Dictionary<DateTime, int>>("""{"2024-06-01T10:00:00+02:00":1}""").Keys.Single():HH:mmK}");
        Assert.Equal("10:00+00:00", $"{Parse<Dictionary<DateTimeOffset, int>>("""{"2024-06-01T10:00:00":1}""").Keys.Single():HH:mmK}");
    }

    [Fact]
    public void Collections_WithoutSetters_AreFilled()
    {
        var basket = Parse<Basket>("""{"items":["a","b"],"sizes":[3]}""");

        Assert.Equal(["a", "b"], basket.Items);
        Assert.Equal([3], basket.Sizes);
        Assert.Empty(Parse<Basket>("""{"sizes":[]}""").Items);
    }

    [Fact]
    public void Object_WithoutAnyKnownField_IsRefused_IfItWrapsRecordsOrIsPushed()
    {
        Assert.Contains("except within other fields", Refusal<Place>("""{"items":[{"at":null}]}"""));
        Assert.Throws<JsonException>(() => Parse<Place>("""{"other":1}""", JsonOrigin.Push));
        Assert.Equal(new Place(null, null), Parse<Place>("""{"other":1}"""));
        Assert.Equal(new Place(null, null), Parse<Place>("""{"items":[{"at":null}],"at":null}""", JsonOrigin.Push));
    }

    private static T Parse<T>(string json, JsonOrigin origin = JsonOrigin.Input) =>
        (T)new JsonRecord(typeof(T), origin).Parse(Encoding.UTF8.GetBytes(json))!;

    private static string Refusal<T>(string json) => Assert.ThrowsAny<JsonException>(() => Parse<T>(json)).Message;

    private sealed record User(long UserId, double? Margin);

    private sealed record Team(User TeamLead, List<User?> AllMembers, Dictionary<string, User> ByRole);

    private sealed record Defaults(int Id, string? Note, int Count = 5);

    private sealed record Initialized(int Id)
    {
        public int Count { get; init; }

        public string Unit { get; init; } = "kg";
    }

    private sealed record Place(Point? At, Place? Within);

    private record struct Point(int X);

    private sealed class Immutable(int id)
    {
        public int Id { get; } = id;
    }

    private sealed class Basket
    {
        private readonly List<int> _sizes = [];

        public List<string> Items { get; } = [];

        public IReadOnlyList<int> Sizes => _sizes;
    }

    private sealed class Mutable
    {
        public DateTime At { get; set; }

        public int Retries { get; set; } = 3;

        public string? Note { get; set; }

        public int Year => At.Year;
    }

    private sealed class Annotated
    {
        [JsonPropertyName("n")]
        public int Number { get; set; }

        public int? UserId { get; set; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsDeleted { get; set; }

        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }
}
