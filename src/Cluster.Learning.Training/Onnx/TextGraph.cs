using System.Text;
using Cluster.Learning.Training;

namespace Cluster.Learning.Onnx;

/// <summary>Writes a <see cref="Vocabulary"/> as ONNX operators, following the rules of <see cref="WordReader"/>.</summary>
internal static class TextGraph
{
    /// <summary>Is neither a part of a word nor a character.</summary>
    private const string Unknown = "??";

    private const int ExactCounts = 4096;

    private static readonly ILookup<Rune, Rune> Capitals = Enumerable.Range(0, 0x20000).Where(Rune.IsValid).Select(code => new Rune(code))
        .Where(letter => WordReader.Lower(letter) != letter).ToLookup(WordReader.Lower);

    /// <summary>Adds the operators that turn a text column into features.</summary>
    public static string Add(OnnxGraph graph, string texts, Vocabulary vocabulary)
    {
        var rules = vocabulary.Rules;
        var terms = Array.ConvertAll(
            vocabulary.Terms, term => rules.ByCharacter ? [.. term.EnumerateRunes().Select(letter => $"{letter}")] : term.Split(' '));
        var words = rules.ByCharacter ? Characters(graph, texts) : Words(graph, texts, rules.Lowercase);
        HashSet<string> known = [.. terms.SelectMany(term => term)];
        if (rules.Lowercase)
            words = rules.ByCharacter ? LowerLetters(graph, words, known) : Lower(graph, words, known);

        var values = graph.Cast(Count(graph, words, terms, rules), OnnxType.Double);
        var one = graph.AddConstant([1.0]);
        if (rules.Binary)
            values = graph.Add("Min", [values, one]);
        else if (rules.SublinearTf)
            values = Sublinear(graph, values, vocabulary);
        values = graph.Add("Mul", [values, graph.AddConstant(vocabulary.Idf, vocabulary.Idf.Length)]);
        if (rules.Norm == RowNorm.None)
            return values;

        // Unlike ReduceSum, CumSum adds in the same order as training. The last bit matters at a boosted tree's threshold.
        var addends = rules.Norm == RowNorm.L2 ? graph.Add("Mul", [values, values]) : values;
        var sum = Slice(graph, graph.Add("CumSum", [addends, graph.AddConstant([1L])]), -1, long.MaxValue, 1);

        // A text with any known term has a length of at least 1, and the others must not be divided by 0.
        return graph.Add("Div", [values, graph.Add("Max", [rules.Norm == RowNorm.L2 ? graph.Add("Sqrt", [sum]) : sum, one])]);
    }

    // The second branch takes the words that end in a dotted capital I. RE2 subtracts from a class by a double negation.
    private static string Words(OnnxGraph graph, string texts, bool lowercase) => Pad(
        graph, graph.AddTokenizer(Flatten(graph, texts), lowercase ? @"(?:[^\PLİ]|[\pN_]){2,}|(?:[^\PLİ]|[\pN_])+İ" : @"[\pL\pN_]{2,}"));

    private static string Characters(OnnxGraph graph, string texts)
    {
        const string spaces = @"[\t-\r\x1c-\x1f\x85\pZ]{2,}";
        var characters = Pad(graph, graph.AddTokenizer(Flatten(graph, texts), $"{spaces}|(?s:.)"));
        var areSpaces = graph.Add("RegexFullMatch", [characters], OnnxAttribute.Of("pattern", spaces));
        return graph.Add("Where", [areSpaces, graph.AddConstant([" "]), characters]);
    }

    // A runtime's logarithm can differ from ours in the last bit, so it is used only for counts beyond a lookup table.
    private static string Sublinear(OnnxGraph graph, string counts, Vocabulary vocabulary)
    {
        double[] table = [0, .. Enumerable.Range(1, ExactCounts).Select(vocabulary.Frequency)];
        var max = graph.AddConstant([(double)ExactCounts]);
        var places = graph.Cast(graph.Add("Min", [counts, max]), OnnxType.Int64);
        var excess = graph.Add("Log", [graph.Add("Div", [graph.Add("Max", [counts, max]), max])]);
        return graph.Add("Add", [graph.Add("Gather", [graph.AddConstant(table, table.Length), places]), excess]);
    }

    private static string Count(OnnxGraph graph, string words, string[][] terms, TermRules rules)
    {
        int[] order = [.. Enumerable.Range(0, terms.Length).OrderBy(term => terms[term].Length)];
        var max = terms[order[^1]].Length;
        var starts = Enumerable.Range(1, max).Select(length => terms.Sum(term => term.Length < length ? term.Length : 0L));
        return graph.Add(
            "TfIdfVectorizer", [words], OnnxAttribute.Of("mode", "TF"), OnnxAttribute.Of("max_skip_count", 0),
            OnnxAttribute.Of("min_gram_length", rules.FewestWords), OnnxAttribute.Of("max_gram_length", max),
            OnnxAttribute.Of("pool_strings", order.SelectMany(term => terms[term])), OnnxAttribute.Of("ngram_counts", starts),
            OnnxAttribute.Of("ngram_indexes", order.Select(term => (long)term)));
    }

    // StringNormalizer depends on the locales of the machine. So each distinct word is split into letters, mapped and joined again.
    private static string Lower(OnnxGraph graph, string words, HashSet<string> known)
    {
        var distinct = graph.AddMany("Unique", [Flatten(graph, words)], 3);
        var letters = Pad(graph, graph.AddTokenizer(distinct[0], "."));
        var withNext = graph.Add("StringConcat", [letters, Slice(graph, Pad(graph, letters), 1, long.MaxValue, 1)]);
        letters = graph.Add("Where", [graph.Add("Equal", [withNext, graph.AddConstant(["Σ"])]), graph.AddConstant(["ς"]), letters]);

        letters = LowerLetters(graph, letters, known);

        // Each step joins neighbors. A word that is still in pieces at the end begins with a piece longer than any known word.
        for (var longest = known.Max(word => word.Length); longest > 0; longest /= 2)
        {
            letters = graph.Add(
                "StringConcat", [Slice(graph, letters, 0, long.MaxValue, 2), Slice(graph, Pad(graph, letters), 1, long.MaxValue, 2)]);
        }
        return graph.Add("Reshape", [graph.Add("Gather", [Slice(graph, letters, 0, 1, 1), distinct[2]]), graph.Add("Shape", [words])]);
    }

    private static string LowerLetters(OnnxGraph graph, string letters, HashSet<string> known)
    {
        Rune[] alphabet = [.. known.SelectMany(word => word.EnumerateRunes()).Distinct().Order().SelectMany(x => Capitals[x].Prepend(x))];
        return graph.AddLearned(
            "LabelEncoder", letters, 1, OnnxAttribute.Of("default_string", Unknown),
            OnnxAttribute.Of("keys_strings", alphabet.Select(letter => letter.ToString()).Append("")),
            OnnxAttribute.Of("values_strings", alphabet.Select(letter => WordReader.Lower(letter).ToString()).Append("")));
    }

    // Appends an empty string to each row.
    private static string Pad(OnnxGraph graph, string matrix)
    {
        var rows = graph.Add("Shape", [matrix], OnnxAttribute.Of("end", 1));
        var column = graph.Add("Unsqueeze", [graph.Add("Expand", [graph.AddConstant([""]), rows]), Integer(graph, 1)]);
        return graph.Add("Concat", [matrix, column], OnnxAttribute.Of("axis", 1));
    }

    private static string Slice(OnnxGraph graph, string matrix, long from, long to, long step) =>
        graph.Add("Slice", [matrix, Integer(graph, from), Integer(graph, to), Integer(graph, 1), Integer(graph, step)]);

    private static string Flatten(OnnxGraph graph, string matrix) => graph.Add("Reshape", [matrix, Integer(graph, -1)]);

    private static string Integer(OnnxGraph graph, long value) => graph.AddConstant([value], 1);
}
