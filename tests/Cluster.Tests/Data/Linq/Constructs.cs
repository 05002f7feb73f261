namespace Cluster.Tests.Data;

/// <summary>Everyday C#. Each query follows <c>lines</c>, which is a dataset in one run and an array in the other.</summary>
internal static class Constructs
{
    public static readonly string[] Lines = ["1", "2", "3", "4", "5", "6", "7", "8", "9", "10"];

    private const string Above = ".Where(x => int.Parse(x) > Limit)";
    private const string Animals = """.Select(x => x == "1" ? "cat" : x == "2" ? "Cat" : "dog")""";
    private const string Wanted = Animals + ".Where(x => wanted.Contains(x))";
    private const string Numbers = ".Select(x => int.Parse(x))";
    private const string Price = "record Price(decimal Amount) { public decimal Amount { get; } = Amount / 100; }";
    private const string Reversed = "record Rev(int N) : IComparable<Rev> { public int CompareTo(Rev other) => other.N.CompareTo(N); }";

    public static Construct[] All { get; } =
    [
        // The language.
        new("", "var (min, names) = (3, new Dictionary<int, string> { [4] = \"four\" }); bool Big(int n) => n > min;",
            Numbers + """.Where(n => Big(n)).Select(n => n switch { 5 or 6 => "few", _ => names.GetValueOrDefault(n) ?? $"{n:D3}" })"""),
        new("enum Size { Small, Big }", "",
            Numbers + ".GroupBy(n => n > 3 ? Size.Big : Size.Small).Select(g => new { g.Key, Mean = g.Average(n => n), Last = g.Last() })"),
        new("", "", ".Select(x => { try { return checked((byte)(int.Parse(x) * 50)); } catch (OverflowException) { return (int?)null; } })"
            + ".OrderByDescending(n => n)"),
        new("", "", ".SelectMany(x => from c in x let digit = c - '0' where digit > 0 select (x, digit)).DistinctBy(pair => pair.digit)"),
        new("", "var start = new DateOnly(2024, 1, 28);",
            Numbers + ".Select(n => start.AddDays(n)).GroupBy(day => day.Month).Select(g => g.Sum(day => day.Day / 4m))"),

        // Static fields.
        new("static int Limit;", "Limit = 7;", Above),
        new("static int Limit { get; set; } = 2;", "Limit = 7;", Above),
        new("static readonly int Limit = Random.Shared.Next(1 << 30);", "", ".Select(x => x + Limit)"),
        new("static int Limit; static bool Big(string x) => Deep(x); static bool Deep(string x) => int.Parse(x) > Limit;", "Limit = 7;",
            ".Where(Big)"),
        new("static readonly HashSet<string> Stop = [];", """Stop.Add("3");""", ".Where(x => !Stop.Contains(x))"),
        new("class Settings { public static Settings Current { get; } = new(); public int Min { get; set; } }", "Settings.Current.Min = 7;",
            ".Where(x => int.Parse(x) > Settings.Current.Min)"),
        new("class Settings { static Settings _one; public static Settings One => _one ??= new(); public int Min; }",
            "Settings.One.Min = 7;", ".Where(x => int.Parse(x) > Settings.One.Min)"),
        new("static int Limit; interface IRule { bool Has(int n); } class Rule : IRule { bool IRule.Has(int n) => n > Limit; }",
            "Limit = 7;", ".Where(x => ((IRule)new Rule()).Has(int.Parse(x)))"),
        new("static int Limit; static IEnumerable<int> Upto() { for (var i = 0; i < Limit; i++) yield return i; }", "Limit = 2;",
            ".SelectMany(x => Upto())"),
        new("static int Limit; static async Task<int> GetAsync() { await Task.CompletedTask; return Limit; }", "Limit = 7;",
            ".Select(x => GetAsync().Result)"),
        new("static int Limit; static readonly Func<int, bool> Rule = n => n > Limit;", "Limit = 7;", ".Where(x => Rule(int.Parse(x)))"),
        new("static int Limit; static readonly Lazy<int> Twice = new(() => 2 * Limit);", "Limit = 7;", ".Select(x => Twice.Value)"),
        new("static string Unit; record Size(string N) { public override string ToString() => N + Unit; }", """Unit = "m";""",
            """.Select(x => $"{new Size(x)}")"""),
        new("static class Of<T> { public static T Value; }", "Of<int>.Value = 7; Of<long>.Value = 9;",
            ".Select(x => Of<int>.Value + Of<long>.Value)"),
        new("""static Regex Pattern = new("1");""", """Pattern = new("2");""", ".Where(x => Pattern.IsMatch(x))", ".Pattern, which"),
        new("static readonly IConfiguration Config = new ConfigurationBuilder().AddInMemoryCollection().Build();",
            """Config["unit"] = "m";""", """.Select(x => x + Config["unit"])""", ".Config, which"),
        new("static string Unit; record Size(string N) { public string Text => N + Unit; } record Box(Size Size);", """Unit = "m";""",
            """.Select(x => JsonSerializer.Serialize(new Box(new(x))))"""),
        new("static Func<string, bool> Rule = x => true;", "Rule = x => false;", ".Where(x => Rule(x))", ".Rule, which"),
        new("class Box { public int Min; } static readonly Lazy<Box> One = new(() => new Box());", "One.Value.Min = 7;",
            ".Select(x => One.Value.Min)", ".One, which"),
        new("class Box { int _min; public int Min() => _min; public void Set() => _min = 7; } static readonly Box One = new();",
            "One.Set();", ".Select(x => One.Min())", ".One, which"),

        // Constants and caches.
        new("""static readonly Regex Odd = new("[13]"); static readonly FrozenSet<string> Low = new[] { "1", "2" }.ToFrozenSet();""",
            """Odd.IsMatch("");""", ".Where(x => Odd.IsMatch(x) && Low.Contains(x) && x.Any(char.IsDigit) && x.All(c => c > 0))"),
        new("static readonly long[] Squares = [.. Enumerable.Range(0, 99_999).Select(n => (long)n * n)];", "",
            ".Select(x => Squares[int.Parse(x)] + new[] { 1, 2, 3 }[0])"),
        new("""static Regex _odd; static Regex Odd => _odd ??= new("[13]");""", """Odd.IsMatch("");""", ".Where(x => Odd.IsMatch(x))"),
        new("static readonly ConcurrentDictionary<string, int> Known = new(); static int Of(string x) => Known.GetOrAdd(x, int.Parse);",
            """Of("77");""", ".Select(x => Of(x))"),
        new("class Ring { public Ring Next; } static readonly Ring One = Make(); static Ring Make() { Ring r = new(); return r.Next = r; }",
            "", ".Select(x => One.Next == One)"),
        new("class Color { public int N; public static readonly Color Red = new(); public static readonly Color[] All = [Red]; }", "",
            ".Select(x => Color.All[0] == Color.Red)"),

        // Deep and endless calls.
        new(Chain("static int Limit;", "Limit"), "Limit = 7;", ".Select(x => Step0())"),
        new(Chain("static int Bad;", "Bad++"), "", ".Select(x => Step0())", "changes the static field"),
        new("static int Deep<T>(int n) => n == 0 ? 0 : Deep<List<T>>(n - 1) + Deep<T[]>(0) + 1;", "", ".Select(x => Deep<int>(x.Length))"),
        new("class Nest<T> { public Nest<List<T>> Inner; }", "", ".Select(x => new Nest<int>().Inner is null)"),

        // Writes.
        new("static readonly SortedSet<int> Sizes = [1, 2];", "", ".Select(x => Sizes.Reverse().First())"),
        new("", "List<int> sizes = [1, 2];", ".Select(x => { sizes.Reverse(); return x; })", "changes the variable 'sizes'"),
        new("", "HashSet<int> odd = [];", ".Select(x => { odd.SymmetricExceptWith([1]); return x; })", "changes the variable 'odd'"),
        new("static readonly StringBuilder Text = new();", "", """.Select(x => Text.Replace("a", x).Length)""", "changes the static field"),
        new("", "var bad = 0;", """.Where(x => { if (x == "3") bad++; return true; })""", "changes the variable 'bad'"),
        new("", "var bad = 0;", ".Select(x => Interlocked.Increment(ref bad))", "changes the variable 'bad'"),
        new("", "var n = 0;", ".Where(x => int.TryParse(x, out n) && n > 3)", "changes the variable 'n'"),
        new("", "List<string> bad = [];", """.Where(x => { bad.Add(x.Length > 1 ? x : ""); return true; })""",
            "changes the variable 'bad'"),
        new("", "HashSet<int> seen = [];", ".Where(x => seen.Add(x.Length))", "changes the variable 'seen'"),
        new("", "var counts = new int[3];", ".Select(x => counts[x.Length]++)", "changes the variable 'counts'"),
        new("class Stats { public int Bad { get; set; } public int Note() => Bad++; }", "var stats = new Stats();",
            ".Select(x => stats.Note())", "changes the variable 'stats'"),
        new("static int Put(List<string> to, string x) { to.Add(x); return 0; }", "List<string> bad = [];", ".Select(x => Put(bad, x))",
            "changes the variable 'bad'"),
        new("static int Bad; static int Note() => Bad++;", "", ".Select(x => Note())", "changes the static field"),
        new("static readonly Dictionary<string, int> Seen = [];", "", ".Select(x => Seen[x] = 1)", "changes the static field"),
        new("record Box(int N) { public int N { get; set; } = N; }",
            "List<int> start = [1]; var box = new Box(1); var day = DateTime.UnixEpoch;",
            ".Select(x => { var own = start.ToList(); own.Add(day.Year); var sum = 0; own.ForEach(n => sum += n); "
            + "return box with { N = sum }; })"),

        // Comparers.
        new("", """IReadOnlySet<string> wanted = new[] { "cat" }.ToFrozenSet(StringComparer.OrdinalIgnoreCase);""", Wanted),
        new("", """IReadOnlySet<string> wanted = ImmutableHashSet.Create(StringComparer.OrdinalIgnoreCase, "cat");""", Wanted),
        new("", """IEnumerable<string> wanted = new HashSet<string>(["cat"], StringComparer.OrdinalIgnoreCase);""", Wanted),
        new("", """ICollection<string> wanted = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["cat"] = 1 }.Keys;""",
            Wanted),
        new("", """IDictionary<string, int> ids = new SortedDictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["cat"] = 1 };""",
            Animals + ".Where(x => ids.ContainsKey(x))"),
        new("", """var own = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["cat"] = 1 }; """
            + "IReadOnlyDictionary<string, int> ids = own.AsReadOnly();", Animals + ".Where(x => ids.ContainsKey(x))"),
        new("", "ISet<string> wanted = new SortedSet<string>(Comparer<string>.Create((a, b) => a.Length - b.Length));",
            Wanted, "its comparer"),

        // Keys.
        new(Reversed, "", Numbers + ".OrderBy(n => new Rev(n)).Take(2)", "Rev has its own CompareTo"),
        new(Reversed, "", Numbers + ".OrderBy(n => 0).ThenBy(n => (1, new Rev(n)))", "Rev has its own CompareTo"),
        new(Reversed, "", Numbers + ".GroupBy(n => 0).Select(g => g.Max(n => new Rev(n)))", "Rev has its own CompareTo"),
        new("record Up(int N) : IComparable<Up> { public int CompareTo(Up other) => N.CompareTo(other.N); }", "",
            Numbers + ".OrderByDescending(n => new Up(n)).Take(2)"),
        new("record Name(string Text) { public virtual bool Equals(Name other) => "
            + "Text.Equals(other.Text, StringComparison.OrdinalIgnoreCase); }",
            "", Animals + ".Select(x => new Name(x)).Distinct()", "Name has its own Equals"),
        new("class Id(int n) { public int N { get; } = n; public override bool Equals(object o) => o is Id id && N == id.N; "
            + "public override int GetHashCode() => N; }", "", ".Select(x => new Id(x.Length)).Distinct().Select(id => id.N)"),
        new("", "", """.Select(x => (x == "1" ? "\U0001F300" : "\U0001F600")[..1]).Distinct()"""),
        new("", "", """.Select(x => "\uD55C\uDE00" + x + "\U0001F600\uD83D").GroupBy(x => x[..3]).Select(g => g.Key + g.Last())"""),

        // Constructors and accessors.
        new(Price, "", ".Select(x => new Price(decimal.Parse(x) * 100)).OrderBy(p => p.Amount).Take(2)"),
        new(Price, "var price = new Price(700);", ".Where(x => int.Parse(x) > price.Amount)"),
        new("readonly struct Cents(int n) { public int N { get; } = n * 100; }", "",
            ".Select(x => new Cents(1)).Distinct().Select(c => c.N)"),
        new("record Half { public int N { get => field / 2; init => field = value + 1; } }", "",
            ".Select(x => new Half { N = 9 }).Take(1)"),

        // Types between operators.
        new("", "", """.Select(x => Regex.Match(x, "1")).Where(m => m.Success).Select(m => m.Value)"""),
        new("", "", """.Select(x => new { x, Node = JsonNode.Parse(x), Uri = new Uri("a://b/" + x) }).Select(a => $"{a.Node}{a.Uri}")"""),
        new("", "", ".Select(x => JsonElement.Parse(x)).Where(e => e.GetInt32() > 7).Select(e => e.GetRawText())"),
        new("", "", """.SelectMany(x => Regex.Matches(x, ".")).GroupBy(m => m.Index).Select(g => g.Count())"""),
        new("", "", ".Select(x => new int[x.Length, 2]).Select(grid => (object)grid.Length).Select(n => (int)n)"),
        new("", "", """.Select(x => Regex.Match(x, "1")).OrderBy(m => m.Value).Select(m => m.Value)""", "The type Match, which"),
        new("", "", """.Select(x => Regex.Match(x, "1")).GroupBy(m => m.Value).Select(g => g.First().Value)""", "The type Match, which"),

        // Groups.
        new("", "", Numbers + ".GroupBy(n => n > 3).Select(g => (g.Key, g.CountDistinct(n => n % 4), g.Count(), "
            + "g.Aggregate((a, b) => a - b)))"),
        new("", "",
            """.GroupBy(x => x.Length).Select(g => g.Aggregate("", (a, x) => a + x) + g.CountDistinct(x => x == "1" ? null : ""))"""),
        new("", "",
            ".GroupBy(x => x.Length).Select(g => string.Concat(g.Aggregate(new List<string>(), (l, x) => { l.Add(x); return l; })))"),

        // The order of a sort.
        new("", "", Numbers + ".OrderByDescending(n => n).Select(n => n % 4).Distinct().Take(3)"),
        new("", "", Numbers + ".OrderByDescending(n => n).DistinctBy(n => n % 7).GroupBy(n => n % 3).Select(g => (g.Key, g.First()))"),
        new("", "", Numbers + ".OrderByDescending(n => n).GroupBy(n => n % 4).Select(g => new Version(g.Key, 0)).Select(v => v.Major)"),

        // Cultures.
        new("", """var german = new CultureInfo("de-DE");""", """.Select(x => decimal.Parse(x + ",5", german))"""),
        new("static CultureInfo Own = CultureInfo.InvariantCulture;", """Own = new("de-DE");""",
            """.Select(x => decimal.Parse("1,5", Own))"""),
        new("", """var own = new CultureInfo("de-DE"); own.NumberFormat.NumberDecimalSeparator = "_";""", ".Select(x => 1.5.ToString(own))",
            "its formats were edited"),
    ];

    /// <summary>Methods that each call the next. The last one returns the expression.</summary>
    private static string Chain(string members, string last) => members
        + string.Concat(Enumerable.Range(0, 300).Select(i => $"static int Step{i}() => Step{i + 1}();"))
        + $"static int Step300() => {last};";

    /// <summary>A query with the members and the statements that it needs. With a refusal, no task of its job may run.</summary>
    internal sealed record Construct(string Members, string Setup, string Query, string? Refusal = null);
}
