using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Sagas;

namespace Cluster.Tests.Sagas;

/// <summary>The example JSON of a saga's initial state must deserialize and show the defaults, for each kind of state type.</summary>
public sealed class SagaStateFormTests
{
    public enum Speed
    {
        Slow = 1,
        Fast = 2,
    }

    [Fact]
    public void Record_WithDefaults_ShowsThem() =>
        AssertExample<Order>("""{"customer":"","count":3,"note":null,"speed":"Slow","address":{"street":"","city":null},"lines":["""
            + """],"prices":{},"at":"0001-01-01T00:00:00"}""");

    [Fact]
    public void Record_WithAConstructor_HasItsParameters() => AssertExample<Positional>("""{"to":"","days":7,"from":null}""");

    [Fact]
    public void Record_WithRequiredMembers_HasThem() => AssertExample<Demanding>("""{"name":"","address":{"street":"","city":null}}""");

    [Fact]
    public void Class_WithRenamedAndComputedMembers_HasWhatCanBeGiven() => AssertExample<Renamed>("""{"first-name":"Ada"}""");

    [Fact]
    public void Type_ThatContainsItself_ComesToAnEnd() => AssertExample<Node>("""{"name":"","next":null}""");

    [Fact]
    public void Type_OfSeveral_HasItsName() => AssertExample<Shape>("""{"$type":"circle","radius":0}""");

    [Fact]
    public void Text_List_AndMap_AreEmpty()
    {
        AssertExample<string>("\"\"");
        AssertExample<List<Order>>("[]");
        AssertExample<Dictionary<string, int>>("{}");
        AssertExample<int[]>("[]");
    }

    [Fact]
    public void Type_WhoseConstructorRefusesEmptyValues_ShowsItsMembers() =>
        Assert.Equal("""{"name":"","count":0}""", SagaStateForm.Of(typeof(Strict)).Example);

    [Fact]
    public void Type_ThatCannotBeReadFromJson_HasNone()
    {
        Assert.Equal((null, null), SagaStateForm.Of(typeof(WithPointer)));
        Assert.Equal((null, null), SagaStateForm.Of(typeof(Throwing)));
    }

    [Fact]
    public void Schema_NamesTypesAndValues()
    {
        var properties = JsonElement.Parse(SagaStateForm.Of(typeof(Order)).Schema!).GetProperty("properties");

        Assert.Equal("integer", properties.GetProperty("count").GetProperty("type").GetString());
        Assert.Equal(
            ["Slow", "Fast"], properties.GetProperty("speed").GetProperty("enum").EnumerateArray().Select(value => value.GetString()));
    }

    private static void AssertExample<TState>(string expected)
        where TState : class
    {
        var example = SagaStateForm.Of(typeof(TState)).Example!;

        Assert.Equal(expected, example);
        Assert.Equal(example, SagaStateForm.Of(typeof(TState)).Example);
        Assert.NotNull(SagaJson.Read<TState>(example));
    }

    public sealed record Order
    {
        public string Customer { get; init; } = "";

        public int Count { get; init; } = 3;

        public string? Note { get; init; }

        public Speed Speed { get; init; }

        public Address Address { get; init; } = null!;

        public IReadOnlyList<Address> Lines { get; init; } = [];

        public Dictionary<string, decimal> Prices { get; init; } = [];

        public DateTime At { get; init; }

        public int Total => Lines.Count * Count;
    }

    public sealed record Address(string Street, string? City);

    public sealed record Positional(string To, int Days = 7, string? From = null);

    public sealed record Demanding
    {
        public required string Name { get; init; }

        public required Address Address { get; init; }
    }

    public sealed class Renamed
    {
        [JsonPropertyName("first-name")]
        public string First { get; set; } = "Ada";

        [JsonIgnore]
        public string Secret { get; set; } = "";

        public string Shout => First.ToUpperInvariant();
    }

    public sealed record Node
    {
        public string Name { get; init; } = "";

        public Node? Next { get; init; }
    }

    [JsonDerivedType(typeof(Circle), "circle")]
    [JsonDerivedType(typeof(Square), "square")]
    public abstract record Shape;

    public sealed record Circle(double Radius) : Shape;

    public sealed record Square(double Side) : Shape;

    public sealed class Strict
    {
        public Strict(string name, int count) =>
            (Name, Count) = (string.IsNullOrEmpty(name) ? throw new ArgumentException("It is empty.", nameof(name)) : name, count);

        public string Name { get; }

        public int Count { get; }
    }

    public sealed class WithPointer
    {
        public IntPtr Handle { get; set; }
    }

    public sealed class Throwing
    {
        private string? _name;

        public string Name
        {
            get => _name ?? throw new InvalidOperationException("not yet");
            set => _name = value;
        }
    }
}
