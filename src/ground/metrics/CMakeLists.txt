distkv_module(metrics PUBLIC histogram.h metrics_text.h)
