CREATE TABLE goods (
  id int, qty int, small smallint, big bigint, price numeric(10, 2), rate float, ratio real, city text, note text, fresh boolean, sold date,
  seen timestamp, paid timestamptz);
INSERT INTO goods VALUES
  (1, 1, 3, 9000000000, 10.50, 0.00042, 0.1, 'Oslo', 'a_b', true, '2026-01-01', '2026-01-01 08:00:00', '2026-10-25 00:30:00+00'),
  (2, 2, -4, -7, 20.00, 1.23456, 2.5, 'Zürich', e'a\nb', false, '2026-01-02', '2026-01-02 09:30:15.7', '2026-01-02 00:00:00+05:30'),
  (3, 3, 1, 1, 5.25, 2.5, -1.5, 'Oslo', 'é% "50",\', true, '2024-01-31', '1969-12-31 23:59:59.999999', '2024-02-29 12:00:00Z'),
  (4, -7, 9, 10000, -99.99, -0.5, 1000.125, ' Straße😀 ', '', false, '2027-01-03', '2026-03-29 02:30:00', '2000-01-01 00:00:00Z'),
  (5, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)
