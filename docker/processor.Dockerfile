# The example processor and its client, for 1x4/processors.yml. The build context is docs/examples.
# After Python 3.8, the processors of Sawtooth's SDK do not reconnect, or do not start.
ARG PYTHON=python:3.8-slim
FROM ${PYTHON}
RUN pip install --no-cache-dir sawtooth-sdk==1.2.5 protobuf==3.20.3
WORKDIR /app
COPY tally_processor.py tally_client.py ./
USER 65532:65532
# The SDK unregisters at this signal.
STOPSIGNAL SIGINT
ENTRYPOINT ["python"]
CMD ["tally_processor.py", "tcp://validator:4004"]
