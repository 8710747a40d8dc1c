\set id random(1, :rows - 99)
\set last :id + 99
SELECT order_id, customer_id, status, total_cents, created_at FROM orders WHERE order_id BETWEEN :id AND :last;
