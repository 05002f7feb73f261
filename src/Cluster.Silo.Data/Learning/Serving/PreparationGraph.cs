using Cluster.Learning.Onnx;
using Cluster.Learning.Running;
using Cluster.Learning.Training;

namespace Cluster.Learning.Serving;

/// <summary>Writes a model's preprocessing as ONNX operators.</summary>
internal static class PreparationGraph
{
    /// <summary>Adds one input for each column, by its name, and returns the features.</summary>
    public static string Add(OnnxGraph graph, StoredModel model)
    {
        var (names, features, parts) = (model.Names, model.Features, new List<string>());
        string[] numbers = names.Media is { } media
            ? [graph.Cast(graph.Add("Flatten", [graph.AddInput(media.Column, OnnxType.Single, media.Shape)]), OnnxType.Double)]
            : [.. names.Numbers.Select(name => graph.AddInput(name, OnnxType.Double))];
        string[] categories = [.. names.Categories.Select(category => graph.AddInput(category.Name, OnnxType.Text))];
        var freeTexts = Array.ConvertAll(names.Texts ?? [], name => graph.AddInput(name, OnnxType.Text));
        if (numbers.Length > 0)
        {
            var dates = features.Dates.Select(date => new DateGraph(graph).Add(numbers[names.Numbers.IndexOf(date.Column)], date.Part));
            var all = graph.Add("Concat", [.. numbers, .. dates], OnnxAttribute.Of("axis", 1));
            if (features.NumberFill is { } fill)
                all = graph.Add("Where", [graph.Add("IsNaN", [all]), graph.AddConstant(fill.Values, fill.Values.Length), all]);
            if (features.Scaler is { } scaler)
            {
                all = graph.Add("Sub", [all, graph.AddConstant(scaler.Means, scaler.Means.Length)]);
                all = graph.Add("Div", [all, graph.AddConstant(scaler.Deviations, scaler.Deviations.Length)]);
            }
            parts.Add(all);
        }

        for (var i = 0; i < categories.Length; i++)
        {
            // A category not seen in training, or an empty string without an imputer, matches no column.
            var known = features.Encoder!.Categories[i];
            List<string> texts = [.. known.Select(code => names.Categories[i].Categories[(int)code])];
            var match = new CategoryMatch(texts);
            var markers = names.Categories[i].Markers ?? [];
            texts.AddRange(match.OtherSpellings().Except(markers));
            var places = texts.ConvertAll(text => (long)match.IndexOf(text));
            if (features.CategoryFill is { } fill && Array.IndexOf(known, fill.Values[i]) is var filled and >= 0)
            {
                string[] missing = [.. markers.Prepend("").Except(texts)];
                texts.AddRange(missing);
                places.AddRange(missing.Select(_ => (long)filled));
            }
            else if (known.Length == 0)
            {
                // LabelEncoder needs at least one key.
                (texts, places) = ([""], [-1]);
            }
            var codes = graph.AddLearned(
                "LabelEncoder", categories[i], 1, OnnxAttribute.Of("keys_strings", texts),
                OnnxAttribute.Of("values_int64s", places.ToArray()), OnnxAttribute.Of("default_int64", -1));
            if (features.Encoder.IsOrdinal)
            {
                // Index -1 selects the last value, NaN. BoostingGraph tests negated codes.
                double[] values = [.. Enumerable.Range(0, known.Length).Select(place => -place), double.NaN];
                parts.Add(graph.Add("Gather", [graph.AddConstant(values, values.Length), codes]));
                continue;
            }
            var isOne = graph.Add(
                "Equal", [codes, graph.AddConstant([.. Enumerable.Range(0, known.Length).Select(place => (long)place)], 1, known.Length)]);
            parts.Add(graph.Cast(isOne, OnnxType.Double));
        }
        parts.AddRange(freeTexts.Select((input, i) => TextGraph.Add(graph, input, features.Texts!.Vocabularies[i])));
        return parts.Count == 1 ? parts[0] : graph.Add("Concat", [.. parts], OnnxAttribute.Of("axis", 1));
    }
}
